// `synod leave`: this machine goes from its cluster, and leaves nothing behind there or here.
//
//   1. its agent takes no new tasks, and what runs there starts elsewhere first
//   2. its coordinator leaves the ensemble, if the others are a quorum
//   3. its servers stop and are disabled, its tasks end
//   4. it gives up the secrets key, and has its certificate revoked
//   5. what they kept is set aside, as PATH.left or, beside an earlier one, PATH.left.N
//
// Before the first step it looks whether that harms: who has data here alone is named.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <functional>
#include <set>

#include "cli/cluster/adopt.h"
#include "cli/nodes/drain.h"
#include "cli/nodes/join.h"
#include "cli/nodes/join_key.h"
#include "cli/nodes/managed_leave.h"
#include "orchestration/agent/meter.h"
#include "orchestration/operations/core/voters.h"
#include "server/calls/ensemble.h"
#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/installed.h"
#include "server/config/secret_file.h"
#include "server/config/secrets_key.h"
#include "server/config/typed.h"
#include "server/node/bootstrap.h"
#include "server/processes/down.h"
#include "server/processes/join_plan.h"
#include "server/processes/join_start.h"
#include "server/processes/local_node.h"
#include "server/processes/local_volumes.h"
#include "server/session/cluster_view.h"
#include "server/session/word.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr Duration srvr_patience = Duration::seconds(2);
constexpr Duration agent_patience = Duration::seconds(15);
constexpr Duration change_patience = Duration::seconds(60);
constexpr Duration change_pause = Duration::millis(200);
constexpr std::uint16_t agent_port = 5051;

struct LeaveFlags {
  TargetOptions target;
  std::string auth;
  bool lose_data = false;
  bool now = false;
  bool tasks = false;
};

class Leave {
 public:
  Leave(Session& session, const LeaveFlags& flags) : session_(session), flags_(flags) {}

  int run() {
    for (const auto step : {&Leave::find_self, &Leave::check_members, &Leave::check_data}) {
      if (const Status ok = (this->*step)(); !ok) {
        return may_leave_alone(ok.error()) ? stop_here(false) : fail("leave", ok.error());
      }
    }
    if (!agent_.is_null() && !is_last_) {
      if (const Status empty = empty_agent(); !empty) {
        return fail("leave", empty.error());
      }
      end_agent();
    }
    if (const Status left = leave_ensemble(); !left) {
      return fail("leave", left.error());
    }
    return stop_here(true);
  }

 private:
  // A coordinator without data has no cluster that could let it go.
  bool may_leave_alone(const Error& why) {
    return why.code == ErrorCode::unreachable && flags_.now && flags_.lose_data &&
           !own_host_.empty() && joined_paths(paths().zoo_config) &&
           !belongs_to_ensemble(session_.machine().disk(), paths().data);
  }

  int stop_here(bool has_cluster) {
    if (const int code = stop_local_node(session_, paths()); code != exit_success) {
      return code;
    }
    if (has_cluster) {
      give_up_access();
    }
    if (const Status moved = set_local_state_aside(session_.machine().disk(), paths()); !moved) {
      return fail("leave", moved.error());
    }
    stdio::println(" this machine has left its cluster{}", remaining_in_words());
    return exit_success;
  }

  Status find_self() {
    ports::Disk& disk = session_.machine().disk();
    SYNOD_TRY_ASSIGN(target_, find_target(session_, flags_.target));
    units_ = !target_.file.has_value();
    if (units_ && !disk.exists(joined_settings_path).value_or(false)) {
      return alone("systemctl disable --now synod.target");
    }
    if (units_ && ::geteuid() != 0) {
      return Error{ErrorCode::permission_denied, "only root may stop this machine's servers"};
    }
    std::string agent = ports::to_string(ports::HostPort{installed_ip(disk), agent_port});
    if (target_.file) {
      const auto agents = target_.file->of_role("agent");
      const auto at = agents.size() == 1 ? ports::parse_host_port(agents.front()->address, 0)
                                         : Result<ports::HostPort>(Error{});
      if (!at || (!target_.joined && ports::is_loopback({at->host, 0}))) {
        return alone("synod down");
      }
      agent = agents.front()->address;
    }
    own_host_ = ports::parse_host_port(agent, agent_port)->host;
    SYNOD_TRY_ASSIGN(others_, zkclient::parse_connect_string(target_.zk));
    std::erase_if(others_.servers, [&](const auto& server) { return server.host == own_host_; });
    SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session_, target_));
    has_only_master_ = std::ranges::all_of(view.json["masters"].items(), [&](const Json& master) {
      return master["address"].as_string().starts_with(own_host_ + ":");
    });
    for (const Json& one : view.json["agents"].items()) {
      const bool lives =
          one["state"].as_string() != "gone" && one["state"].as_string() != "unreachable";
      if (one["address"].as_string() == agent) {
        agent_ = one;
      } else if (lives) {
        ++other_agents_;
      }
    }
    return {};
  }

  static Error alone(const std::string& how) {
    return Error{ErrorCode::invalid_argument,
                 "this machine is a cluster of its own and has none to leave; stop it with " + how};
  }

  // Whether the others go on without our coordinator.
  Status check_members() {
    Ensemble ensemble(session_, target_.zk, "");
    SYNOD_TRY(ensemble.connect());
    SYNOD_TRY_ASSIGN(const std::string text, ensemble.read("/zookeeper/config"));
    ensemble.leave();
    SYNOD_TRY_ASSIGN(const coordinator::ZooConfig members, coordinator::parse_members(text));
    const auto own_members = cluster_members_in(session_.machine().disk(), agent_work_dir());
    bool votes = false;
    for (const coordinator::ServerLine& server : members.servers) {
      if (own_members.contains(coordinator::number_of(server.id))) {
        return Error{ErrorCode::permission_denied,
                     "a member of the ensemble that holds the cluster's state votes here. Move it "
                     "to a spare machine first: synod drain " +
                         own_host_ + ". Without one: synod ensemble release NAME"};
      }
      if (server.peer.host == own_host_) {
        number_ = coordinator::number_of(server.id);
        votes = !server.observer;
      } else {
        voters_left_ += server.observer ? 0 : 1;
      }
    }
    if (!number_) {
      return {};
    }
    if (!votes) {
      observes_ = true;
      return has_only_master_
                 ? Status(Error{ErrorCode::permission_denied,
                                "the cluster's only master is here; on another machine first: "
                                "synod join " +
                                    own_host_ + " --coordinator"})
                 : check_right();
    }
    if (voters_left_ == 0) {
      return check_last();
    }
    std::size_t answer = 0;
    for (const ports::HostPort& server : others_.servers) {
      const auto said = ask_word(session_, server, "srvr", srvr_patience);
      answer += said && said->contains("Mode:") ? 1 : 0;
    }
    const operations::VoterRisk risk = operations::risk_of_change({voters_left_, answer}, true);
    if (risk == operations::VoterRisk::another_is_down) {
      stdio::println(stderr, " warning: only {} of the other {} coordinators respond", answer,
                     voters_left_);
    }
    if (risk == operations::VoterRisk::no_quorum) {
      return Error{ErrorCode::permission_denied,
                   fmt::format("without this machine {} of {} coordinators would respond, which is "
                               "not a quorum; start the others first",
                               answer, voters_left_)};
    }
    return check_right();
  }

  Status check_last() {
    if (other_agents_ > 0) {
      return Error{ErrorCode::permission_denied,
                   fmt::format("the cluster's only coordinator is here, and {} other machine{} "
                               "would have none; on another one first: synod join {} --coordinator",
                               other_agents_, other_agents_ == 1 ? "" : "s", own_host_)};
    }
    is_last_ = true;
    return flags_.lose_data
               ? Status()
               : Status(Error{ErrorCode::permission_denied,
                              "this machine is the last of its cluster, which would be destroyed; "
                              "to leave anyway: synod leave --lose-data"});
  }

  std::string login() const {
    const std::string kept = read_secret(units_ ? joined_super_path : target_.directory + "/super");
    return !flags_.auth.empty() ? flags_.auth : kept.empty() ? "" : "digest:" + kept;
  }

  Status check_right() {
    Ensemble ensemble(session_, zkclient::whole_text(others_), login());
    SYNOD_TRY(ensemble.connect());
    const Status right = ensemble.check_right();
    ensemble.leave();
    return right;
  }

  // As the app scheduler knows them, stopped ones included.
  Result<std::vector<std::string>> apps_with_data() {
    if (agent_.is_null()) {
      return std::vector<std::string>();
    }
    http::Request request;
    request.method = "POST";
    request.target = "/synod/v1/leave";
    request.headers.set("content-type", "application/json");
    request.body = json::to_string(Json::object({{"data_on", agent_["id"]}}));
    SYNOD_TRY_ASSIGN(const auto answer, call_services(session_, target_, std::move(request)));
    if (answer.status != 200) {
      return Error{ErrorCode::refused, message_of(answer)};
    }
    SYNOD_TRY_ASSIGN(const Json body, json::parse(answer.body));
    std::vector<std::string> apps;
    for (const Json& app : body["apps"].items()) {
      apps.push_back("/" + std::string(app.as_string()));
      bound_apps_.emplace(app.as_string());
    }
    for (const Json& volume : body["volumes"].items()) {
      if (const std::string path(volume["name"].as_string());
          path.starts_with('/') && volume["in_use"].as_bool()) {
        apps.push_back("/" + std::string(volume["owner"].as_string()) + ", in " + path);
      }
    }
    return apps;
  }

  // Unlike a removal, this does not wait for a switch-over.
  Status check_replicated() {
    if (agent_.is_null() || flags_.lose_data) {
      return {};
    }
    http::Request request;
    request.method = "POST";
    request.target = "/synod/v1/stored-volumes/replicated/removal";
    request.headers.set("content-type", "application/json");
    request.body = json::to_string(Json::object({{"agent_id", agent_["id"]}}));
    SYNOD_TRY_ASSIGN(const auto answer, call_services(session_, target_, std::move(request)));
    if (answer.status != 200) {
      return Error{ErrorCode::refused, message_of(answer)};
    }
    const Json view = json::parse(answer.body).value_or({});
    if (const Json& why = view[view["refusal"].is_null() ? "unknown" : "refusal"]; !why.is_null()) {
      return Error{ErrorCode::permission_denied, std::string(why.as_string())};
    }
    return view["switching"].is_null()
               ? Status()
               : Error{ErrorCode::permission_denied,
                       "this machine has the primary copy of a replicated volume. First: synod "
                       "drain " +
                           own_host_};
  }

  // The disk also shows what the scheduler does not know: volumes of deleted apps and of
  // frameworks.
  Status check_data() {
    if (is_last_) {
      return {};
    }
    const auto apps = apps_with_data();
    SYNOD_TRY(apps ? check_replicated() : Status());
    std::string found;
    for (const std::string& app : apps ? *apps : std::vector<std::string>()) {
      found += "\n  app     " + app;
    }
    std::string members;
    for (const std::string& path : unreplicated_volumes(agent_work_dir())) {
      if (path.starts_with(agent_work_dir() + "/members/")) {
        members += "\n  member  " + path;
      } else {
        found += "\n  volume  " + path;
      }
    }
    if (!members.empty()) {
      found += members + "\nMove the members of ensembles with: synod drain " + own_host_;
    }
    if (flags_.lose_data || (apps && found.empty())) {
      return {};
    }
    if (found.empty()) {
      return Error{ErrorCode::unreachable,
                   "the app scheduler did not say whether apps have data here: " +
                       apps.error().message + "; to leave anyway: synod leave --lose-data"};
    }
    return Error{ErrorCode::permission_denied,
                 "this machine has data that exists nowhere else:" + found +
                     "\nMove volumes with: synod volume move APP AGENT, and delete those that are "
                     "set aside with: synod volume rm. Or copy it away, then "
                     "type: synod leave --lose-data"};
  }

  std::string agent_work_dir() const {
    return units_ ? installed_work_dirs().front()
                  : target_.directory + "/" + target_.file->of_role("agent").front()->id;
  }

  // As the masters know it now; null: they do not.
  Json agent_now() const {
    const auto view = read_cluster_view(session_, target_);
    for (const Json& one : view ? view->json["agents"].items() : Json::Array()) {
      if (one["id"].as_string() == agent_["id"].as_string()) {
        return one;
      }
    }
    return {};
  }

  bool wait_until(Duration patience, const std::function<bool()>& done) {
    Deadline deadline = session_.deadline(patience);
    while (!done()) {
      if (deadline.has_passed() || !session_.wait(change_pause)) {
        return false;
      }
    }
    return true;
  }

  // It tells the masters itself that it wants no more: they would not hear us from here.
  Status empty_agent() {
    ports::Disk& disk = session_.machine().disk();
    const std::string sign = agent_work_dir() + "/" + agent::leaving_file;
    SYNOD_TRY(ports::write_file_atomically(disk, sign, ""));
    if (flags_.now && !has_app_with_minimum(session_, target_, agent_)) {
      return {};
    }
    wait_until(agent_patience, [this] {
      const Json agent = agent_now();
      return agent.is_null() || !agent["note"].as_string().empty();
    });
    Waiting waiting(session_);
    Status outcome = Error{ErrorCode::closed, "interrupted"};
    if (let_apps_leave(session_, target_, agent_, waiting, bound_apps_, flags_.now)) {
      // A volume may have moved here since the first check; no more can once it is cordoned.
      outcome = check_data();
    }
    if (outcome) {
      return {};
    }
    return with_context(disk.remove(sign) ? "this machine stays" : "to stay, remove " + sign,
                        outcome.error());
  }

  // What is left there ends, and the masters forget the agent at once.
  void end_agent() {
    const Status asked = units_ ? run_program(session_, {"systemctl", "kill", "--kill-whom=main",
                                                         "--signal=SIGUSR1", "synod-agent.service"})
                                : session_.machine().processes().signal(
                                      target_.file->of_role("agent").front()->process, SIGUSR1);
    if (asked) {
      wait_until(agent_patience, [this] {
        const Json agent = agent_now();
        return agent.is_null() || agent["state"].as_string() != "active";
      });
    }
  }

  Status leave_ensemble() {
    if (!number_ || is_last_) {
      return {};
    }
    Ensemble ensemble(session_, zkclient::whole_text(others_), login());
    SYNOD_TRY(ensemble.connect());
    Deadline deadline = session_.deadline(change_patience);
    while (true) {
      SYNOD_TRY_ASSIGN(const bool left, ensemble.change("", std::to_string(*number_)));
      if (left) {
        ensemble.leave();
        return {};
      }
      if (deadline.has_passed() || !session_.wait(change_pause)) {
        return Error{ErrorCode::timed_out,
                     "the other coordinators did not remove this one: they have no quorum, or "
                     "another reconfiguration is in progress; the agent stays drained, try again"};
      }
    }
  }

  NodePaths paths() const { return NodePaths(units_ ? "" : target_.directory); }

  // Neither failure keeps the machine from leaving.
  void give_up_access() {
    if (is_last_) {
      return;
    }
    Target others;
    others.zk = zkclient::whole_text(others_);
    const std::string key = units_ ? installed_secrets_key : secrets_key_in(target_.directory);
    if (number_) {
      const std::string super = login().substr(login().find(':') + 1);
      const KeyRequest request{others.zk, others_.path, super, key, units_ ? installed_user : ""};
      // The others may be electing a master in place of this one.
      Result<bool> erased = false;
      wait_until(Duration::seconds(3), [&] {
        erased = surrender_secrets_key(session_, request);
        return erased.has_value();
      });
      if (!erased || !*erased) {
        stdio::println(
            " {} is kept, because no other master confirmed that it has this key: erase it "
            "yourself",
            key);
      }
    }
    if (session_.tls().enabled()) {
      session_.show({});  // the certificate speaks for itself
      const Json body =
          Json::object({{"address", ports::to_string(ports::HostPort{own_host_, agent_port})}});
      const auto revoked = ask_rights(session_, others, "POST", "/synod/v1/tls/leave", body);
      stdio::println(
          "{}", revoked ? " its certificate is revoked"
                        : (" its certificate stays valid: " + revoked.error().message).c_str());
    }
  }

  std::string remaining_in_words() const {
    if (!number_ || is_last_ || observes_) {
      return "";
    }
    return voters_left_ == 1   ? "; 1 coordinator remains, a single point of failure"
           : voters_left_ == 2 ? "; 2 coordinators remain, and both are needed: let another "
                                 "machine join with --coordinator"
                               : fmt::format("; {} coordinators remain", voters_left_);
  }

  Session& session_;
  const LeaveFlags& flags_;
  Target target_;
  bool units_ = false;
  std::string own_host_;
  zkclient::ConnectString others_;  // the coordinators without ours
  Json agent_;                      // ours, as the masters know it; null: they do not
  std::size_t other_agents_ = 0;
  std::optional<std::uint32_t> number_;  // of our coordinator
  std::size_t voters_left_ = 0;
  bool is_last_ = false;
  bool observes_ = false;  // our coordinator
  bool has_only_master_ = false;
  std::set<std::string> bound_apps_;
};

}  // namespace

int leave_main(const std::vector<std::string>& arguments) {
  LeaveFlags leave;
  Flags flags("leave");
  flags.text("dir=DIR", &leave.target.directory, "the directory that `synod join --dir` was given");
  flags.text("auth=CREDENTIALS", &leave.auth,
             "digest:super:PASSWORD, if this machine has a coordinator and did not keep it");
  flags.toggle("lose-data", &leave.lose_data,
               "leave even if apps have their only data here, or if this is the last machine");
  flags.toggle("now", &leave.now,
               "stop app instances at once, without waiting for their replacements");
  flags.toggle("tasks", &leave.tasks,
               "only stop the tasks that the package's agent has left running");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  Session session;
  if (leave.tasks) {
    return end_installed_tasks(session);
  }
  const NodePaths paths = node_paths(session.machine().disk(), leave.target.directory);
  return session.machine().disk().exists(paths.node_file).value_or(false)
             ? leave_managed_cluster(session, paths, leave.now, leave.lose_data)
             : Leave(session, leave).run();
}

}  // namespace synod::cli
