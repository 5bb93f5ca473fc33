#include "orchestration/services/records/record_move.h"

#include <algorithm>

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/registry.pb.h"
#include "orchestration/mesos/v1.h"
#include "platform/json/value.h"
#include "platform/ports/entropy.h"

namespace synod::services {
namespace {

using mesos::registry::Framework;
using zkwire::Code;

constexpr char old_path[] = "/synod.services";
constexpr char old_election[] = "/synod.services.election";
constexpr char old_epoch[] = "/synod.services.epoch";
constexpr std::int32_t any_version = -1;
constexpr std::int32_t no_epoch = -2;
constexpr std::size_t move_size_bytes_max = 512 << 10;
constexpr Duration move_pause_least = Duration::millis(50);
constexpr Duration move_pause_most = Duration::seconds(2);
// A scheduler that changes masters is away for much less.
constexpr std::int64_t away_ms = 10'000;

}  // namespace

RecordMove::RecordMove(ports::Lane& lane, zkclient::Client& client, RecordMoveOptions options,
                       std::function<void()> done)
    : lane_(lane),
      client_(client),
      options_(std::move(options)),
      done_(std::move(done)),
      backoff_(move_pause_least, move_pause_most) {}

void RecordMove::again(const zkclient::Failure& failure) {
  lane_.log().info("services", "moving {}: {}", old_path, zkclient::to_string(failure));
  lane_.after(backoff_.next(lane_.entropy().next()), scope_.wrap([this] { start(); }));
}

void RecordMove::wait(const char* why) {
  if (!std::exchange(waits_, true)) {
    lane_.log().warning("services", "the records at {} are ours, and {}: waiting for it to exit",
                        old_path, why);
  }
  lane_.after(Duration::millis(200), scope_.wrap([this] { start(); }));
}

void RecordMove::start() {
  read_.clear();
  read_size_ = 0;
  // What others wrote must be seen here, whichever server answers.
  client_.sync("/", [](const zkclient::Answer<void>&) {});
  client_.get_data(
      old_path, nullptr, scope_.wrap([this](const zkclient::Answer<zkclient::Data>& d) {
        if (!d && (d.error().code == Code::no_node || d.error().code == Code::no_auth)) {
          done_();  // nothing there, or another cluster's alone
          return;
        }
        if (!d) {
          again(d.error());
          return;
        }
        const auto json = json::parse(d->data);
        const std::string claimed_by(json ? (*json)["moved_to"].as_string() : "");
        framework_id_ = json ? std::string((*json)["framework_id"].as_string()) : "";
        version_ = d->stat.version;
        claimed_ = claimed_by == options_.to;
        if (claimed_) {
          read_names();
        } else if (claimed_by.empty()) {
          look_at_target();
        } else {
          done_();
        }
      }));
}

void RecordMove::look_at_target() {
  client_.create_path(
      options_.to, [](const zkclient::Answer<void>&) {}, options_.acl);
  client_.get_data(
      options_.to, nullptr, scope_.wrap([this](const zkclient::Answer<zkclient::Data>& there) {
        if (!there) {
          again(there.error());
        } else if (!there->data.empty() || there->stat.num_children > 0) {
          lane_.log().info("services", "{} is in use: {} stays as it is", options_.to, old_path);
          done_();
        } else if (framework_id_.empty()) {
          judge_unknown();
        } else {
          judge();
        }
      }));
}

void RecordMove::judge() {
  client_.get_data(options_.registry + "/frameworks/" + framework_id_, nullptr,
                   scope_.wrap([this](const zkclient::Answer<zkclient::Data>& known) {
                     if (!known && known.error().code == Code::no_node) {
                       judge_unknown();
                       return;
                     }
                     if (!known) {
                       again(known.error());
                       return;
                     }
                     Framework framework;
                     const bool read = mesos::decode_protobuf(known->data, framework).has_value();
                     const bool away = read && framework.state() != Framework::CONNECTED &&
                                       lane_.wall().millis - framework.since_ms() > away_ms;
                     if (away) {
                       read_epoch();
                     } else {
                       look_for_leader("a scheduler of an older release works with them");
                     }
                   }));
}

// No master here has heard of that framework: the records are ours only if there is nobody else.
void RecordMove::judge_unknown() {
  client_.get_children(
      "/", nullptr, scope_.wrap([this](const zkclient::Answer<zkclient::Children>& top) {
        if (!top) {
          again(top.error());
          return;
        }
        const bool alone =
            std::all_of(top->names.begin(), top->names.end(), [this](const std::string& name) {
              return !name.ends_with(".synod") || "/" + name == options_.registry;
            });
        if (alone && options_.registry.rfind('/') == 0) {
          look_for_leader("a scheduler of an older release runs");
        } else {
          done_();
        }
      }));
}

void RecordMove::look_for_leader(const char* why_wait) {
  client_.get_children(
      old_election, nullptr,
      scope_.wrap([this, why_wait](const zkclient::Answer<zkclient::Children>& candidates) {
        if (!candidates && candidates.error().code != Code::no_node) {
          again(candidates.error());
        } else if (candidates && !candidates->names.empty()) {
          wait(why_wait);
        } else {
          read_epoch();
        }
      }));
}

// Each leader of an older release raises it before it reads the records.
void RecordMove::read_epoch() {
  client_.exists(old_epoch, nullptr,
                 scope_.wrap([this](const zkclient::Answer<std::optional<zkwire::Stat>>& epoch) {
                   if (!epoch) {
                     again(epoch.error());
                     return;
                   }
                   epoch_version_ = *epoch ? (*epoch)->version : no_epoch;
                   read_names();
                 }));
}

void RecordMove::read_names() {
  client_.get_children(old_path, nullptr,
                       scope_.wrap([this](const zkclient::Answer<zkclient::Children>& found) {
                         if (found) {
                           read_next(found->names);
                         } else {
                           again(found.error());
                         }
                       }));
}

void RecordMove::read_next(std::vector<std::string> names) {
  if (names.empty() || (read_size_ > 0 && read_size_ >= move_size_bytes_max)) {
    move(names.empty());
    return;
  }
  const std::string name = names.back();
  names.pop_back();
  client_.get_data(std::string(old_path) + "/" + name, nullptr,
                   scope_.wrap([this, name, names](const zkclient::Answer<zkclient::Data>& data) {
                     if (!data) {
                       again(data.error());
                       return;
                     }
                     if (!read_.empty() && read_size_ + data->data.size() > move_size_bytes_max) {
                       move(false);  // this one goes with the next
                       return;
                     }
                     read_.push_back({name, data->data, data->stat.version});
                     read_size_ += data->data.size();
                     read_next(names);
                   }));
}

void RecordMove::move(bool all) {
  std::vector<zkwire::MultiPart> parts = {
      zkclient::check_part(options_.candidate_path, any_version)};
  if (!claimed_) {
    if (epoch_version_ != no_epoch) {
      parts.push_back(zkclient::check_part(old_epoch, epoch_version_));
    }
    // Without the framework's id: whoever reads it here must not take that name.
    parts.push_back(zkclient::set_data_part(
        old_path, json::to_string(json::Value::object({{"moved_to", options_.to}})), version_));
    parts.push_back(zkclient::set_data_part(
        options_.to, json::to_string(json::Value::object({{"framework_id", framework_id_}})),
        any_version));
  }
  for (const Old& old : read_) {
    parts.push_back(zkclient::create_part(options_.to + "/" + old.name, old.data,
                                          zkclient::CreateMode::persistent, options_.acl));
    parts.push_back(zkclient::remove_part(std::string(old_path) + "/" + old.name, old.version));
  }
  if (all) {
    parts.push_back(zkclient::remove_part(old_path, any_version));
  }
  client_.multi(
      std::move(parts),
      scope_.wrap([this, all](const zkclient::Answer<std::vector<zkwire::MultiResult>>& moved) {
        if (!moved) {
          again(moved.error());
          return;
        }
        lane_.log().info("services", "{} records moved from {} to {}", read_.size(), old_path,
                         options_.to);
        if (all) {
          done_();
        } else {
          start();
        }
      }));
}

}  // namespace synod::services
