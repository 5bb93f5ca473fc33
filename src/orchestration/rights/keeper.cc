#include "orchestration/rights/keeper.h"

#include <algorithm>
#include <utility>

#include "coordination/zkclient/errors.h"
#include "platform/access/namespace_state.h"
#include "platform/access/network_limits.h"
#include "platform/access/records.h"
#include "platform/base/text/strings.h"
#include "platform/json/value.h"
#include "platform/ports/entropy.h"

namespace synod::rights {
namespace {

constexpr char version_node[] = "version";
constexpr char key_node[] = "key";
constexpr char first_version[] = R"({"serial":0,"changed":[]})";
const std::vector<std::string> record_folders{"names", "places", "tokens", "secrets",
                                              access::state_quotas_folder};
constexpr std::size_t changed_max = 100;
constexpr std::size_t reads_max = 200;
constexpr Duration pause = Duration::millis(200);
constexpr int tries_max = 10;
// Another server may be quicker many times in a row: each time it has made one more of its changes.
constexpr int races_max = 100;

struct Version {
  std::int64_t serial = 0;
  std::vector<std::string> changed;  // the newest last; one a serial
  std::vector<std::string> requests;
};

Version version_from(const Bytes& data) {
  Version version;
  if (const auto json = json::parse(data); json) {
    version.serial = (*json)["serial"].as_int();
    for (const json::Value& nodes : (*json)["changed"].items()) {
      version.changed.emplace_back(nodes.as_string());
    }
    for (const json::Value& request : (*json)["requests"].items()) {
      version.requests.emplace_back(request.as_string());
    }
    version.requests.resize(version.changed.size());  // release 0.6.0 writes none
  }
  return version;
}

json::Value with_newest(const std::vector<std::string>& earlier, const std::string& newest) {
  const auto kept = static_cast<std::ptrdiff_t>(std::min(earlier.size(), changed_max - 1));
  json::Value list = json::Value::Array(earlier.end() - kept, earlier.end());
  list.push(newest);
  return list;
}

// Values of secrets are written here too, and read when somebody needs one.
std::vector<std::string> all_folders() {
  std::vector<std::string> all = record_folders;
  all.emplace_back(access::sealed_folder.substr(0, access::sealed_folder.size() - 1));
  return all;
}

}  // namespace

Keeper::Keeper(ports::Lane& lane, zkclient::Client& client, std::string path, zkwire::AclList acl,
               Told told, Beginning beginning)
    : lane_(lane),
      client_(client),
      path_(std::move(path)),
      acl_(std::move(acl)),
      told_(std::move(told)),
      beginning_(std::move(beginning)) {}

// ---- reading

void Keeper::start() {
  if (!beginning_.local.empty()) {
    begin_cluster();
  }
  look();
}

// One step makes the masters' path and the records, or neither: where the path is there already,
// somebody led before this release, or has just done the same.
void Keeper::begin_cluster() {
  const std::string masters = masters_path();
  if (const std::size_t end = masters.rfind('/'); end != 0 && end != std::string::npos) {
    client_.create_path(
        masters.substr(0, end), [](const zkclient::Answer<void>&) {}, beginning_.masters_acl);
  }
  std::vector<zkwire::MultiPart> parts;
  const auto make = [&parts](std::string path, Bytes data, const zkwire::AclList& acl) {
    parts.push_back(zkclient::create_part(std::move(path), std::move(data),
                                          zkclient::CreateMode::persistent, acl));
  };
  make(masters, "", beginning_.masters_acl);
  make(path_, "", acl_);
  for (const std::string& folder : all_folders()) {
    make(path_of(folder), "", acl_);
  }
  make(path_of(key_node), new_key(), acl_);
  make(path_of("state"), access::record_of_state(access::State::open, beginning_.local), acl_);
  make(path_of(version_node), first_version, acl_);
  client_.multi(std::move(parts), [](const zkclient::Answer<std::vector<zkwire::MultiResult>>&) {});
}

std::string Keeper::masters_path() const {
  return path_.substr(0, path_.size() - std::string_view(records_path).size());
}

// All servers of the cluster may read it, and nobody else.
Bytes Keeper::new_key() {
  ByteWriter key;
  for (int i = 0; i < 4; ++i) {
    key.u64(lane_.entropy().next());
  }
  return key.take();
}

void Keeper::look() {
  if (reads_) {
    look_again_ = true;
    return;
  }
  reads_ = true;
  client_.get_data(path_of(version_node),
                   scope_.wrap([this](const zkwire::WatcherEvent&) { look(); }),
                   scope_.wrap([this](const zkclient::Answer<zkclient::Data>& answer) {
                     if (answer) {
                       take_version(*answer);
                     } else if (answer.error().code == zkwire::Code::no_node) {
                       await_version();
                     } else {
                       look_later();
                     }
                   }));
}

void Keeper::look_later() {
  reads_ = false;
  lane_.after(pause, scope_.wrap([this] { look(); }));
}

// Nobody has ever given rights here.
void Keeper::await_version() {
  // Asked first, since a new cluster gets both at once.
  client_.exists(masters_path(), scope_.wrap([this](const zkwire::WatcherEvent&) { look(); }),
                 scope_.wrap([this](const zkclient::Answer<std::optional<zkwire::Stat>>& answer) {
                   is_new_ = answer && !answer->has_value();
                 }));
  client_.exists(path_of(version_node),
                 scope_.wrap([this](const zkwire::WatcherEvent&) { look(); }),
                 scope_.wrap([this](const zkclient::Answer<std::optional<zkwire::Stat>>& answer) {
                   if (!answer) {
                     look_later();
                     return;
                   }
                   if (answer->has_value()) {  // made in between
                     reads_ = false;
                     look();
                     return;
                   }
                   version_ = std::nullopt;
                   nodes_.clear();
                   next_ = std::make_shared<access::Book>();
                   next_->local = is_new_ ? access::for_owner : access::for_everyone;
                   next_serial_ = -1;
                   changed_.clear();
                   requests_.clear();
                   known();
                 }));
}

void Keeper::take_version(const zkclient::Data& version) {
  Version told = version_from(version.data);
  version_ = version.stat.version;
  next_serial_ = told.serial;
  changed_ = std::move(told.changed);
  requests_ = std::move(told.requests);
  const std::int64_t missing = next_serial_ - serial_;
  if (book_ == nullptr) {
    told_(nullptr);
  }
  if (book_ == nullptr || serial_ < 0 || missing < 0 ||
      missing > static_cast<std::int64_t>(changed_.size())) {
    next_ = std::make_shared<access::Book>();
    list(record_folders, {"state", key_node, access::limits_node, access::network_limits_node,
                          "provider", access::revoked_certificates_node});
    return;
  }
  next_ = std::make_shared<access::Book>(*book_);
  std::set<std::string> nodes;
  for (auto it = changed_.end() - missing; it != changed_.end(); ++it) {
    for (const std::string_view node : text::fields(*it, " ")) {
      nodes.emplace(node);
    }
  }
  read({nodes.begin(), nodes.end()}, false);
}

void Keeper::list(std::vector<std::string> folders_left, std::vector<std::string> found) {
  if (folders_left.empty()) {
    read(std::move(found), true);
    return;
  }
  const std::string folder = folders_left.back();
  folders_left.pop_back();
  client_.get_children(
      path_of(folder), nullptr,
      scope_.wrap([this, folder, left = std::move(folders_left), found = std::move(found)](
                      const zkclient::Answer<zkclient::Children>& answer) mutable {
        // An earlier release knew fewer of them.
        if (!answer && answer.error().code != zkwire::Code::no_node) {
          look_later();
          return;
        }
        for (const std::string& name : answer ? answer->names : std::vector<std::string>()) {
          found.push_back(folder + "/" + name);
        }
        list(std::move(left), std::move(found));
      }));
}

void Keeper::read(std::vector<std::string> nodes, bool all) {
  if (all) {
    nodes_.clear();
  }
  to_read_ = std::move(nodes);
  failed_ = false;
  if (to_read_.empty()) {
    known();
    return;
  }
  read_more();
}

void Keeper::read_more() {
  while (!to_read_.empty() && under_way_ < reads_max) {
    const std::string node = std::move(to_read_.back());
    to_read_.pop_back();
    ++under_way_;
    client_.get_data(path_of(node), nullptr,
                     scope_.wrap([this, node](const zkclient::Answer<zkclient::Data>& answer) {
                       take(node, answer);
                     }));
  }
}

void Keeper::take(const std::string& node, const zkclient::Answer<zkclient::Data>& answer) {
  --under_way_;
  if (answer) {
    nodes_.insert(node);
    if (const Status read = access::take_record(next_.get(), node, answer->data); !read) {
      lane_.log().error("rights", "the grants in {} are ignored: {}", path_of(node),
                        read.error().message);
    }
  } else if (answer.error().code == zkwire::Code::no_node) {
    nodes_.erase(node);
    access::drop_record(next_.get(), node);
  } else {
    failed_ = true;
  }
  if (!to_read_.empty()) {
    read_more();
  } else if (under_way_ == 0 && failed_) {
    look_later();
  } else if (under_way_ == 0) {
    known();
  }
}

void Keeper::known() {
  reads_ = false;
  serial_ = next_serial_;
  book_ = std::exchange(next_, nullptr);
  told_(book_);
  if (std::exchange(look_again_, false)) {
    look();
    return;
  }
  change_next();
  for (const auto& done : std::exchange(catching_up_, {})) {
    done();
  }
}

// The event of a change comes before the answer to the sync, so its reading has begun by then.
void Keeper::catch_up(std::function<void()> done) {
  const auto once = [kept = std::make_shared<std::function<void()>>(std::move(done))] {
    if (*kept) {
      std::exchange(*kept, nullptr)();
    }
  };
  lane_.after(Duration::seconds(1), scope_.wrap([once] { once(); }));
  client_.sync(path_, scope_.wrap([this, once](const zkclient::Answer<void>&) {
    if (reads_) {
      catching_up_.emplace_back(once);
    } else {
      once();
    }
  }));
}

// ---- changing

void Keeper::change(Plan plan, std::function<void(Status)> done, Origin origin) {
  changes_.push_back({std::move(plan), std::move(done), std::move(origin)});
  if (changes_.size() == 1) {
    change_next();
  }
}

// It is made with the first change, also with one that changes nothing.
void Keeper::need_key() {
  change([](const access::Book&) { return Writes(); },
         [this](const Status& made) {
           if (!made) {
             lane_.log().warning("rights",
                                 "servers cannot forward authenticated requests to each other: {}",
                                 made.error().message);
           }
         });
}

Result<Writes> Keeper::writes_of(const Change& change) const {
  const Origin& origin = change.origin;
  const auto earlier = std::find(requests_.rbegin(), requests_.rend(), origin.request);
  if (origin.request.empty() || earlier == requests_.rend()) {
    return change.plan(*book_);
  }
  if (!origin.issues_token) {
    return Writes();
  }
  SYNOD_TRY_ASSIGN(Writes writes, change.plan(*book_));
  for (const auto node : text::fields(*(changed_.rbegin() + (earlier - requests_.rbegin())), " ")) {
    if (node.starts_with("tokens/")) {
      writes.try_emplace(std::string(node));
    }
  }
  return writes;
}

// Begins with the first, if all that is stored is known.
void Keeper::change_next() {
  if (changes_.empty() || reads_ || book_ == nullptr || serial_ != next_serial_) {
    return;
  }
  if (!version_) {
    make_folders(all_folders());
    return;
  }
  const auto writes = writes_of(changes_.front());
  if (!writes && changes_.front().may_be_stored) {
    // The plan may be failing on its own result, such as a token that is gone already.
    finish(
        Error{ErrorCode::unreachable,
              "the connection to the coordination service was lost, so this may have been done: " +
                  writes.error().message});
  } else if (!writes) {
    finish(writes.error());
  } else if (writes->empty()) {
    finish({});
  } else if (++changes_.front().tries > races_max) {
    finish(Error{ErrorCode::busy, "too many concurrent changes to access control; try again"});
  } else {
    reads_ = true;  // nothing else is done meanwhile
    write(*writes);
  }
}

void Keeper::make_folders(std::vector<std::string> left) {
  reads_ = true;
  if (left.empty() && version_) {
    look_later();
    return;
  }
  if (left.empty()) {
    client_.multi({zkclient::create_part(path_of(key_node), new_key(),
                                         zkclient::CreateMode::persistent, acl_),
                   zkclient::create_part(path_of(version_node), first_version,
                                         zkclient::CreateMode::persistent, acl_)},
                  scope_.wrap([this](const auto& answer) {
                    const bool is_there =
                        answer || answer.error().code == zkwire::Code::node_exists;
                    if (!is_there && ++changes_.front().tries > tries_max) {
                      finish(Error{ErrorCode::unreachable,
                                   "the coordination service rejected the access control data: " +
                                       to_string(answer.error())});
                    }
                    look_later();
                  }));
    return;
  }
  // All at once, so that they share a flush. A write that misses one comes back here.
  for (; left.size() > 1; left.pop_back()) {
    client_.create_path(
        path_of(left.back()), [](const zkclient::Answer<void>&) {}, acl_);
  }
  client_.create_path(
      path_of(left.back()), scope_.wrap([this](const zkclient::Answer<void>& answer) {
        if (answer) {
          make_folders({});
          return;
        }
        if (++changes_.front().tries > tries_max) {
          finish(Error{ErrorCode::unreachable,
                       "the coordination service rejected the access control data: " +
                           to_string(answer.error())});
        }
        look_later();
      }),
      acl_);
}

void Keeper::write(const Writes& writes) {
  std::vector<zkwire::MultiPart> parts;
  std::string names;
  for (const auto& [node, data] : writes) {
    const bool is_sealed = node.starts_with(access::sealed_folder);
    const bool is_there = is_sealed ? !data : nodes_.contains(node);
    names += is_sealed ? "" : (names.empty() ? "" : " ") + node;
    if (data && is_there) {
      parts.push_back(zkclient::set_data_part(path_of(node), *data, -1));
    } else if (data) {
      parts.push_back(
          zkclient::create_part(path_of(node), *data, zkclient::CreateMode::persistent, acl_));
    } else if (is_there) {
      parts.push_back(zkclient::remove_part(path_of(node), -1));
    }
  }
  const std::string version = json::to_string(
      json::Value::object({{"serial", serial_ + 1},
                           {"changed", with_newest(changed_, names)},
                           {"requests", with_newest(requests_, changes_.front().origin.request)}}));
  parts.push_back(zkclient::set_data_part(path_of(version_node), version, *version_));
  client_.multi(
      std::move(parts),
      scope_.wrap([this](const zkclient::Answer<std::vector<zkwire::MultiResult>>& answer) {
        written(answer);
      }));
}

void Keeper::written(const zkclient::Answer<std::vector<zkwire::MultiResult>>& answer) {
  reads_ = false;
  if (answer) {
    // Told once it is known here: who changes something and looks sees it.
    Change change = std::move(changes_.front());
    changes_.pop_front();
    changes_.push_front({[](const access::Book&) { return Writes(); }, std::move(change.done)});
    look();
    return;
  }
  const zkclient::Failure& failure = answer.error();
  const zkclient::ErrorKind kind = zkclient::classify(failure);
  Change& change = changes_.front();
  change.may_be_stored = change.may_be_stored || failure.certainty == zkclient::Certainty::unknown;
  if (failure.code == zkwire::Code::no_node) {
    make_folders(all_folders());  // an earlier release made fewer
  } else if (kind == zkclient::ErrorKind::conflict) {
    look();  // the plan is made again of what is there
  } else if (kind == zkclient::ErrorKind::transient && ++change.failures <= tries_max) {
    reads_ = true;  // no write before it is known what became of this one
    lane_.after(pause, scope_.wrap([this] {
      reads_ = false;
      look();
    }));
  } else {
    look();
    finish(Error{ErrorCode::io,
                 "the coordination service did not store the change: " + to_string(failure) +
                     (failure.code == zkwire::Code::system_error
                          ? "; it is too full (synod.stateLimit): remove secrets or znodes"
                          : "")});
  }
}

void Keeper::finish(const Status& status) {
  Change change = std::move(changes_.front());
  changes_.pop_front();
  change.done(status);
  change_next();
}

}  // namespace synod::rights
