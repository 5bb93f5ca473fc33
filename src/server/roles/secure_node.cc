// `synod secure-node`: this machine's part in `synod cluster secure`. The agent starts it again
// until its file is gone, and every step may be repeated.
#include <fmt/format.h>

#include <algorithm>

#include "coordination/coordinator/zookeeper/authentication.h"
#include "orchestration/controllers/nodes/join_token.h"
#include "platform/machine/crypto/certificate_facts.h"
#include "server/calls/ensemble.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/coordinators_file.h"
#include "server/config/flags.h"
#include "server/config/installed.h"
#include "server/config/secret_file.h"
#include "server/node/securing.h"
#include "server/processes/join_start.h"
#include "server/roles/conversion.h"
#include "server/roles/node_role.h"
#include "server/roles/plaintext_clients.h"
#include "server/roles/secure_setup.h"
#include "server/session/word.h"

namespace synod::cli {
namespace {

constexpr Duration conversion_poll = Duration::millis(250);

class NodeConversion {
 public:
  NodeConversion(Session& session, const NodePaths& paths, std::string host)
      : session_(session), disk_(session.machine().disk()), paths_(paths), host_(std::move(host)) {}

  Status run() {
    SYNOD_TRY_ASSIGN(const auto lock, lock_node(session_, paths_));
    state_ = read_securing_file(paths_);
    const bool has_switched = disk_.exists(paths_.node_file).value_or(false);
    if (has_switched && (state_.is_null() || get("done").as_bool())) {
      return {};
    }
    if (!get("committed").as_bool()) {
      SYNOD_TRY_ASSIGN(const bool is_committed, await_decision());
      if (!is_committed) {
        return forget();
      }
      SYNOD_TRY(
          write_secret(paths_.certificate, read_content(staged_).value_or(""), paths_.user()));
      SYNOD_TRY(save("committed", true));
    }
    Status done = has_switched ? Status() : switch_servers();
    if (done) {
      done = planned("first") == host_ ? finish() : forget();
    }
    SYNOD_TRY(done ? Status() : save("problem", done.error().message));
    return done;
  }

 private:
  const json::Value& get(const char* name) const { return state_[name]; }
  std::string planned(const char* name) const { return std::string(get("plan")[name].as_string()); }
  coordinator::ZooConfig members() const {
    return members_with_tls(planned("members")).value_or({});
  }

  std::set<std::string> control_plane() const {
    std::set<std::string> hosts;
    for (const coordinator::ServerLine& server : members().servers) {
      hosts.insert(server.peer.host);
    }
    return hosts;
  }

  std::string super_auth() const { return super_.empty() ? "" : "digest:" + super_; }

  // A cluster that had no password for its state gets one now.
  std::string login() const {
    const std::string own = read_secret(paths_.login);
    return own.empty() && !super_.empty() ? registry_login(super_) : own;
  }

  Status save(const char* name, json::Value value) {
    state_.set(name, std::move(value));
    return write_secret(securing_file(paths_), json::to_string(state_));
  }

  Status discard(const std::string& path) {
    return disk_.exists(path).value_or(false) ? disk_.remove(path) : Status();
  }

  Status forget() {
    SYNOD_TRY(discard(staged_));
    return discard(securing_file(paths_));
  }

  // A coordinator shows a certificate of the new CA only after the commit.
  bool has_any_coordinator_switched() {
    if (!get("report")["staged"].as_bool()) {
      return false;
    }
    return std::ranges::any_of(control_plane(), [this](const std::string& host) {
      const ports::HostPort at{host, joined_client_port};
      session_.reach_coordinators_as(fmt::format("zk://{}/?tls={}", ports::to_string(at), staged_));
      return !ask_word(session_, at, "srvr", Duration::seconds(2)).value_or("").empty();
    });
  }

  Result<bool> await_decision() {
    if (has_any_coordinator_switched()) {
      return true;
    }
    const std::string zk = with_kept_coordinators(
        own_environment()["SYNOD_ZK"],
        paths_.has_units() ? installed_work_dirs() : std::vector{paths_.directory + "/a1"});
    SYNOD_TRY_ASSIGN(const zkclient::ConnectString connect, zkclient::parse_connect_string(zk));
    session_.reach_coordinators_as(zk);
    Ensemble ensemble(session_, zk, super_auth());
    SYNOD_TRY(ensemble.connect());
    SYNOD_TRY(ensemble.sync());
    do {
      const auto text = ensemble.read(conversion_znode(connect.path));
      if (!text) {
        return text.error().code == ErrorCode::not_found ? Result<bool>(false) : text.error();
      }
      SYNOD_TRY_ASSIGN(const json::Value plan, json::parse(*text));
      const bool is_known = plan["id"].as_string() == planned("id");
      if (plan["committed"].as_bool()) {
        // The others must see it too, before their coordinator restarts.
        session_.wait(conversion_poll * 2);
        return is_known;
      }
      SYNOD_TRY(is_known ? stage(ensemble) : prepare(plan));
    } while (session_.wait(conversion_poll));
    return Error{ErrorCode::closed, "interrupted"};
  }

  std::string obstacle() const {
    const std::string own =
        paths_.has_units() ? read_content("/etc/synod/synod.conf").value_or("") : "";
    for (const char* name : {"SYNOD_ZK", "SYNOD_TLS", "SYNOD_ZOO_CFG", "MESOS_NODE_FILE"}) {
      if (!setting_in(own, name).empty()) {
        return fmt::format("remove {} from its /etc/synod/synod.conf, which overrides joined.conf",
                           name);
      }
    }
    if (!std::ranges::contains(get("plan")["nodes"].items(), json::Value(host_))) {
      return "its agent listens at another address, " + host_;
    }
    if (!control_plane().contains(host_)) {
      return "";
    }
    if (!joined_paths(paths_.zoo_config)) {
      return "`synod join` has not written its coordinator's configuration";
    }
    return login().empty() ? "copy " + paths_.super + " from this machine to it" : "";
  }

  Status prepare(const json::Value& plan) {
    SYNOD_TRY_ASSIGN(const machine::KeyPair pair, machine::make_key());
    state_ = json::Value::object({{"plan", plan}, {"key", pair.key}});
    std::set<std::string> nodes;
    for (const json::Value& one : plan["nodes"].items()) {
      nodes.emplace(one.as_string());
    }
    const auto clients = plaintext_clients(disk_, host_, nodes, control_plane());
    return save("report", json::Value::object(
                              {{"id", plan["id"]},
                               {"public_key", pair.public_key},
                               {"problem", obstacle()},
                               {"clients", json::Value::Array(clients.begin(), clients.end())}}));
  }

  Status stage(Ensemble& ensemble) {
    if (get("report")["staged"].as_bool()) {
      return {};
    }
    const auto chain = ensemble.read(conversion_znode(planned("path"), host_));
    if (!chain) {
      return chain.error().code == ErrorCode::not_found ? Status() : chain.error();
    }
    json::Value report = get("report");
    if (const Status valid = machine::verify_chain(*chain, *chain); !valid) {
      return save("report", report.set("problem", "check its clock: " + valid.error().message));
    }
    SYNOD_TRY(write_secret(staged_, std::string(get("key").as_string()) + *chain));
    return save("report", report.set("staged", true));
  }

  JoinPlan plan_servers() const {
    const bool has_coordinator = control_plane().contains(host_);
    JoinPlan plan = plan_join({.through = {planned("first"), joined_client_port},
                               .own_address = host_,
                               .path = planned("path"),
                               .coordinator = has_coordinator,
                               .tls = paths_.certificate,
                               .closed = true,
                               .has_login = has_coordinator,
                               .login_path = paths_.login,
                               .data_dir = paths_.data,
                               .zoo_config = paths_.zoo_config,
                               .node_file = paths_.node_file,
                               .overlay = overlay_,
                               .directory = paths_.directory},
                              members(), own_path());
    if (has_coordinator) {
      plan.zoo_config =
          with_own_settings(plan.zoo_config, read_content(paths_.zoo_config).value_or(""));
      plan.own.files[paths_.zoo_config] = plan.zoo_config;
    }
    return plan;
  }

  Status switch_servers() {
    const JoinPlan plan = plan_servers();
    SYNOD_TRY(plan.coordinator ? write_secret(paths_.login, login(), paths_.user()) : Status());
    SYNOD_TRY(paths_.has_units() ? start_units(session_, plan) : restart_own(session_, plan));
    if (paths_.has_units() && !plan.coordinator) {  // else it was restarted with the target
      SYNOD_TRY(run_program(session_, {"systemctl", "try-restart", "synod-ingress.service"}));
    }
    return write_node_file(disk_, paths_.node_file, {host_, plan.number});
  }

  Status update_members() {
    Ensemble ensemble(
        session_,
        fmt::format("zk://{}/?tls={}", ports::to_string(ports::HostPort{host_, joined_client_port}),
                    paths_.certificate),
        super_auth());
    SYNOD_TRY(ensemble.connect());
    SYNOD_TRY(ensemble.allow_changes_by(coordinator::digest_identity(login())));
    SYNOD_TRY_ASSIGN(const std::string text, ensemble.read("/zookeeper/config"));
    SYNOD_TRY_ASSIGN(const coordinator::ZooConfig wanted, members_with_tls(text));
    if (joining_list(wanted) != joining_list(coordinator::parse_members(text).value_or({}))) {
      SYNOD_TRY_ASSIGN(const bool has_changed, ensemble.change(joining_list(wanted), ""));
      if (!has_changed) {
        return Error{ErrorCode::busy, "some coordinators are not back yet"};
      }
    }
    const Status removed =
        ensemble.write({zkclient::remove_part(conversion_znode(planned("path")), -1)});
    ensemble.leave();
    return removed || removed.error().code == ErrorCode::not_found ? Status() : removed;
  }

  // On the node with the CA. The command takes the administrator's token from the file.
  Status finish() {
    SYNOD_TRY(update_members());
    SecureSetup setup(session_, paths_, host_);
    SYNOD_TRY(setup.install_intermediate());
    if (!get("plan")["has_users"].as_bool() && get("token").is_null()) {
      SYNOD_TRY_ASSIGN(const std::string token, setup.enable_access_control());
      SYNOD_TRY(save("token", token));
    }
    SYNOD_TRY(setup.ask(
        nodes::nodes_route,
        json::Value::object(
            {{"first", json::Value::object({{"host", host_},
                                            {"super_digest", coordinator::digest_identity(super_)},
                                            {"overlay", overlay_}})},
             {"size", std::clamp<std::int64_t>(std::ssize(control_plane()) | 1, 3, 7)}})));
    SYNOD_TRY(discard(staged_));
    state_.set("key", "");
    return save("done", true);
  }

  Session& session_;
  ports::Disk& disk_;
  const NodePaths& paths_;
  const std::string host_;
  const std::string staged_ = securing_file(paths_) + ".pem";
  const std::string super_ = read_secret(paths_.super);
  const std::string overlay_ = own_environment()["MESOS_CONTAINER_OVERLAY"];
  json::Value state_;
};

}  // namespace

int secure_node_main(const std::vector<std::string>& arguments) {
  std::string node_file;
  std::string ip;
  Flags flags("secure-node", "take part in `synod cluster secure` (internal; started by agents)");
  flags.path("node_file=FILE", &node_file, "the file that the agent is to follow");
  flags.text("ip=ADDRESS", &ip, "this machine's address");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (node_file.empty() || ip.empty()) {
    return fail("secure-node", {ErrorCode::invalid_argument, "--node_file and --ip are required"});
  }
  Session session;
  const Status done = NodeConversion(session, NodePaths::of_node_file(node_file), ip).run();
  return done ? exit_success : fail("secure-node", done.error());
}

}  // namespace synod::cli
