#include "orchestration/controllers/ensembles/ensemble_watch.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "orchestration/controllers/ensembles/core/decide.h"
#include "orchestration/controllers/ensembles/ensemble_member.h"
#include "platform/base/text/strings.h"

#include "platform/base/backoff.h"

namespace synod::services {
namespace {

constexpr Duration look_time_max = Duration::millis(1500);
constexpr Duration silent_member_patience = Duration::millis(200);
constexpr Duration reconfigure_time_max = Duration::seconds(5);
constexpr char membership_path[] = "/zookeeper/config";

std::int64_t leading_number(std::string_view text, int base = 10) {
  std::int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number, base);
  return number;
}

ensembles::Membership membership_from(std::string_view config) {
  constexpr std::string_view version = "version=";
  ensembles::Membership membership;
  for (const std::string_view line : text::split(config, '\n')) {
    // "server.1=host:2888:3888:participant;host:2181"
    if (line.starts_with("server.") && !line.substr(0, line.find(';')).ends_with(":observer")) {
      membership.voters.insert(
          static_cast<ensembles::MemberId>(leading_number(line.substr(line.find('.') + 1))));
    } else if (line.starts_with(version)) {
      membership.version = leading_number(line.substr(version.size()), 16);
    }
  }
  return membership;
}

std::map<ensembles::MemberId, ports::HostPort> servers_to_ask(const ensembles::Ensemble& ensemble) {
  std::map<ensembles::MemberId, ports::HostPort> servers;
  if (ensemble.removed) {
    return servers;  // each repeated request to delete it would void a look that waits for them
  }
  for (const ensembles::Member& member : ensemble.members) {
    if (member.is_placed() && ensembles::may_start(ensemble)) {
      servers[member.id] = {member.site.address, member.site.client_port};
    }
  }
  return servers;
}

}  // namespace

void EnsembleWatch::look(const ensembles::Ensemble& ensemble, ensembles::View view,
                         std::function<void(const ensembles::View&)> done) {
  look_scope_.reset();  // of a look that was abandoned
  questions_.clear();
  view_ = std::move(view);
  done_ = std::move(done);
  applied_before_ = std::exchange(applied_, std::nullopt);
  const auto servers = servers_to_ask(ensemble);
  std::erase_if(heard_, [&](const auto& one) { return !servers.contains(one.first); });
  open_ = 1;
  for (const auto& [id, at] : servers) {
    ask(id, at);
  }
  lane_.after(look_time_max, look_scope_.wrap([this] { finish(); }));
  if (questions_.empty()) {
    client_.reset();
    return answered();
  }
  connect(ensemble);
  read_membership();
}

void EnsembleWatch::ask(ensembles::MemberId id, const ports::HostPort& at) {
  // One that is known to be silent must not slow down every look.
  const bool is_awaited = !silent_.contains(id);
  open_ += is_awaited ? 1 : 0;
  heard_.try_emplace(id, lane_.now());
  questions_.push_back(std::make_unique<zkclient::FourLetterWord>(
      lane_, network_, at, ports::DialOptions{look_time_max, {}}, "mntr",
      look_scope_.wrap([this, id, is_awaited](const Result<std::string>& text) {
        if (text) {
          take_report(id, *text);
        }
        if (is_awaited) {
          answered();
        }
      })));
}

// A new client also gets away from a server that accepts connections and is cut off or frozen.
void EnsembleWatch::connect(const ensembles::Ensemble& ensemble) {
  const bool any_serves = std::ranges::any_of(ensemble.members, [this](const auto& member) {
    return member.is_placed() && serving_.contains(member.id);
  });
  std::vector<ports::HostPort> servers;
  for (const ensembles::Member& member : ensemble.members) {
    if (member.is_placed() && (!any_serves || serving_.contains(member.id))) {
      servers.push_back({member.site.address, member.site.client_port});
    }
  }
  // On slow disks a new session takes several looks.
  const bool is_opening = any_serves && client_ != nullptr && !was_connected_;
  if (client_ != nullptr && servers == servers_ && (looks_without_quorum_ == 0 || is_opening)) {
    was_connected_ = client_->state() != zkclient::State::connecting;
    return;
  }
  servers_ = servers;
  was_connected_ = false;
  zkclient::ClientOptions options;
  options.connect.servers = std::move(servers);
  options.session_timeout = Duration::seconds(4);
  options.dialling = zkclient::Dialling::all_at_once;
  client_ = std::make_unique<zkclient::Client>(lane_, network_, std::move(options),
                                               [](zkclient::State) {});
}

void EnsembleWatch::read_membership() {
  client_->sync(membership_path, look_scope_.wrap([this](const zkclient::Answer<void>& synced) {
    if (!synced) {
      return answered();
    }
    client_->get_data(membership_path, nullptr,
                      look_scope_.wrap([this](const zkclient::Answer<zkclient::Data>& config) {
                        if (config) {
                          view_.membership = membership_from(config->data);
                        }
                        answered();
                      }));
  }));
}

void EnsembleWatch::take_report(ensembles::MemberId id, const std::string& text) {
  auto lines = zkclient::lines_of_mntr(text);
  if (!lines.contains("zk_synod_serving")) {
    return;  // something else has its port
  }
  const std::int64_t applied = leading_number(lines["zk_synod_slot_applied"]);
  applied_ = std::max(applied_.value_or(0), applied);
  heard_[id] = lane_.now();
  const std::string& version = lines["zk_version"];
  view_.members[id].report = ensembles::Report{
      lines["zk_synod_serving"] == "1",
      lines["zk_synod_votes"] == "1",
      lines["zk_server_state"] == "leader" || lines["zk_server_state"] == "standalone",
      applied_before_ && applied >= *applied_before_,
      version.substr(0, version.find(',')),
      leading_number(lines["zk_synod_slot_last"])};
}

void EnsembleWatch::answered() {
  if (--open_ == 0) {
    lane_.after(silent_.empty() ? Duration() : silent_member_patience,
                look_scope_.wrap([this] { finish(); }));
  }
}

void EnsembleWatch::finish() {
  look_scope_.reset();
  questions_.clear();
  looks_without_quorum_ = view_.membership ? 0 : looks_without_quorum_ + 1;
  // Now and then all get their full time: one may be slow rather than silent.
  const bool awaits_all = ++looks_ % 10 == 0;
  silent_.clear();
  serving_.clear();
  for (const auto& [id, heard] : heard_) {
    ensembles::Sight& sight = view_.members[id];
    if (!sight.report && !awaits_all) {
      silent_.insert(id);
    } else if (sight.report && sight.report->serves) {
      serving_.insert(id);
    }
    sight.silent = sight.report ? Duration() : lane_.now() - heard;
  }
  std::exchange(done_, nullptr)(view_);
}

void EnsembleWatch::reconfigure(const ensembles::Ensemble& ensemble,
                                const ensembles::Membership& from,
                                const std::set<ensembles::MemberId>& voters,
                                std::function<void(const std::string&)> done) {
  // Another program may have the port of a member that is down, so the password goes only to one
  // that its agent knows to run and that has just answered.
  zkclient::ClientOptions options;
  options.connect.digest = "super:" + ensemble.password;
  const Duration timeout =
      grown_timeout(reconfigure_time_max, reconfigure_timeouts_, reconfigure_time_max * 8);
  options.session_timeout = timeout;
  for (const ensembles::Member& member : ensemble.members) {
    if (serving_.contains(member.id) && view_.members[member.id].restarted) {
      options.connect.servers.push_back({member.site.address, member.site.client_port});
    }
  }
  const auto once = scope_.wrap([this, done = std::move(done)](const std::string& error) {
    scope_.reset();
    lane_.after(Duration(), [ended = std::move(super_client_)] {});
    done(error);
  });
  if (options.connect.servers.empty()) {
    lane_.after(Duration(), [none = once]() mutable { none("no agent confirms its member"); });
    return;
  }
  lane_.after(timeout, scope_.wrap([this, late = once]() mutable {
    ++reconfigure_timeouts_;
    late("no answer");
  }));
  super_client_ = std::make_unique<zkclient::Client>(lane_, network_, std::move(options),
                                                     [](zkclient::State) {});
  super_client_->reconfig(
      "", "", server_lines(ensemble, voters), from.version,
      scope_.wrap([this, ended = once](const zkclient::Answer<zkclient::Data>& answer) mutable {
        reconfigure_timeouts_ = answer ? 0 : reconfigure_timeouts_;
        ended(answer ? "" : zkclient::to_string(answer.error()));
      }));
}

}  // namespace synod::services
