// Starts the servers of a cluster's first node, on new data or on the data that is there.
#include "cli/nodes/join.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <set>

#include "cli/auth/rights_limits.h"
#include "cli/client/namespace_users.h"
#include "cli/cluster/stored_cluster.h"
#include "coordination/coordinator/journal/offline.h"
#include "coordination/coordinator/zookeeper/authentication.h"
#include "platform/base/input_limits.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/expiry.h"
#include "server/config/installed.h"
#include "server/config/secret_file.h"
#include "server/config/secrets_key.h"
#include "server/node/bootstrap.h"
#include "server/processes/join_plan.h"
#include "server/processes/join_start.h"
#include "server/processes/supervisor.h"
#include "server/session/locate.h"

namespace synod::cli {
namespace {

// For a new cluster to stand.
constexpr Duration join_patience = Duration::seconds(60);
constexpr Duration join_pause = Duration::millis(200);

class FirstNode {
 public:
  FirstNode(Session& session, const JoinFlags& flags, const NodePaths& paths)
      : session_(session),
        disk_(session.machine().disk()),
        flags_(flags),
        paths_(paths),
        wishes_{.own_address = flags.hosts.front(),
                .path = flags.path,
                .coordinator = true,
                .tls = paths.certificate,
                .login_path = paths.login,
                .data_dir = paths.data,
                .zoo_config = paths.zoo_config,
                .node_file = paths.node_file,
                .overlay = flags.overlay,
                .directory = paths.directory} {}

  Status run() {
    SYNOD_TRY(check_unexpired(paths_.certificate, session_.lane().wall()));
    SYNOD_TRY_ASSIGN(super_, super_of(flags_.auth));
    SYNOD_TRY(look_for_coordinator());
    settle_super();
    SYNOD_TRY(check_existing_data());
    const JoinPlan plan = plan_join(wishes_, {}, own_path());
    SYNOD_TRY(write_secrets());
    SYNOD_TRY(prepare_bootstrap(plan));
    SYNOD_TRY(paths_.has_units() ? start_units(session_, plan) : start_own(session_, plan));
    SYNOD_TRY(await_agent(plan.agent));
    keep_users();
    return {};
  }

 private:
  // It is kept in a file, so that a failed attempt does not take it along.
  void settle_super() {
    if (super_.empty()) {
      super_ = read_secret(paths_.super);
    }
    // The registry that the package has begun here goes on, and has a login of this one's.
    if (super_.empty() && paths_.has_units()) {
      super_ = read_secret(installed_super_path);
    }
    if (super_.empty() && wishes_.own_zoo_config.empty()) {
      ports::Entropy& entropy = session_.lane().entropy();
      super_ = fmt::format("super:{:016x}{:016x}", entropy.next(), entropy.next());
    }
    wishes_.super_digest = super_.empty() ? "" : coordinator::digest_identity(super_);
  }

  // Data that was restored, or that a single machine has begun. The servers would start on it and
  // wait for ever for what they lack.
  Status check_existing_data() {
    const std::string& data = paths_.data;
    if (!wishes_.own_zoo_config.empty() || !disk_.exists(data + "/log").value_or(false)) {
      return {};
    }
    const auto found = coordinator::replay(disk_, {data + "/log", data + "/snapshots"}, {});
    if (!found) {
      return {};  // the coordinator repairs it, or says why not
    }
    if (found->membership.members().size() > 1) {
      return Error{ErrorCode::already_exists,
                   fmt::format("{0} belongs to an ensemble of {1} servers, and has no quorum "
                               "alone. If the others are lost: synod data recover --dir {0}",
                               data, found->membership.members().size())};
    }
    wishes_.server_id = found->node.value();
    stored_ = stored_cluster(found->state, wishes_.path);
    if (!stored_.is_open_to(registry_login(super_))) {
      return Error{ErrorCode::permission_denied,
                   data +
                       " holds a cluster whose state only its own super user opens: pass --auth "
                       "digest:super:PASSWORD with the password that was in its joined.super"};
    }
    return {};
  }

  // The keys that existing data came with stay in their order.
  Status settle_secrets_key() const {
    const auto own = read_secrets_key(paths_.secrets_key);
    std::set<std::string> missing = stored_.key_ids;
    for (const Bytes& one : own ? *own : access::SecretKeys()) {
      missing.erase(access::id_of_secret_key(one));
    }
    const bool needs_derived =
        !missing.empty() &&
        missing.erase(access::id_of_secret_key(joined_secrets_key(super_))) != 0;
    if (!missing.empty()) {
      stdio::println(
          stderr,
          " warning: the secrets in this data cannot be decrypted until you copy the old "
          "cluster's secrets key to {} (mode 600{})",
          paths_.secrets_key, paths_.has_units() ? ", owner synod" : "");
    }
    return stored_.has_masters && own && !needs_derived
               ? Status()
               : put_joined_secrets_key(paths_.secrets_key, super_, paths_.user());
  }

  // Before anything is started that needs them.
  Status write_secrets() {
    if (super_.empty()) {
      return {};
    }
    // Repeated where a cluster began, it must not bring back a key that was rotated out.
    const bool has_key = !wishes_.own_zoo_config.empty() && read_secret(paths_.super) == super_ &&
                         disk_.exists(paths_.secrets_key).value_or(false);
    SYNOD_TRY(write_secret(paths_.super, super_));
    SYNOD_TRY(has_key ? Status() : settle_secrets_key());
    return write_secret(paths_.login, registry_login(super_), paths_.user());
  }

  // Whether this machine has a zoo.cfg in which it is a server of an ensemble.
  Status look_for_coordinator() {
    const std::string path = paths_.has_units() ? installed_zoo_config(disk_) : paths_.zoo_config;
    const auto text = ports::read_file(disk_, path, limits::zoo_cfg_size);
    const auto config = coordinator::parse_zoo_config(text ? *text : "");
    if (!config || std::ranges::none_of(config->servers, [this](const auto& server) {
          return server.peer.host == wishes_.own_address;
        })) {
      return {};
    }
    if (std::ranges::none_of(config->servers,
                             [](const auto& server) { return server.secure_client.has_value(); })) {
      return Error{ErrorCode::already_exists,
                   path +
                       " makes this machine a server of an ensemble without TLS, which cannot "
                       "become a cluster's. Use another machine, or remove its server lines"};
    }
    wishes_.own_zoo_config = path;
    if (!super_.empty() && coordinator::digest_identity(super_) != config->super_digest) {
      return Error{ErrorCode::already_exists,
                   "a cluster was already created here, and " + path + " names another super user"};
    }
    return {};
  }

  // A coordinator that has begun a log by itself is waiting for the members of its ensemble.
  Status prepare_bootstrap(const JoinPlan& plan) {
    if (plan.zoo_config.empty() && disk_.exists(paths_.data + "/log").value_or(true)) {
      return {};
    }
    SYNOD_TRY(paths_.has_units()
                  ? disk_.make_directories(paths_.data)
                  : make_closed_directories(disk_, plan.own.directory, plan.own.processes));
    return allow_bootstrap(disk_, paths_.data, plan.zoo_config.empty());
  }

  // Until a master leads and this machine's agent belongs to it.
  Status await_agent(const std::string& agent) {
    Deadline deadline = session_.deadline(join_patience);
    Error lacks{ErrorCode::timed_out, "no response"};
    do {
      const Status there = ask_agent(agent);
      if (there) {
        return {};
      }
      lacks = there.error();
    } while (!deadline.has_passed() && session_.wait(join_pause));
    return Error{ErrorCode::timed_out, "started, but not joined yet: " + lacks.message};
  }

  std::string zk() const {
    return fmt::format("zk://{}{}?tls={}",
                       ports::to_string(ports::HostPort{wishes_.own_address, 2181}), wishes_.path,
                       paths_.certificate);
  }

  // It knows best: a master may still list one that was here before.
  Status ask_agent(const std::string& agent) {
    SYNOD_TRY_ASSIGN(const std::string leader, leading_master(session_, zk()));
    const auto answer = session_.get(agent, "/synod/v1/agent");
    if (!answer) {
      // That rights are on it has heard from its master: it belongs to one.
      return answer.error().code == ErrorCode::permission_denied ? Status() : answer.error();
    }
    const std::string master((*answer)["master"].as_string());
    if (!master.empty() && master != leader) {
      return Error{
          ErrorCode::not_found,
          fmt::format("the agent at {} follows the master at {}, not {}", agent, master, leader)};
    }
    return (*answer)["registered"].as_bool()
               ? Status()
               : Error{ErrorCode::not_found,
                       "the agent at " + agent + " is not registered; see its log"};
  }

  // As `synod acl on` does, for data that has had no access control.
  void keep_users() {
    if (!stored_.has_masters || stored_.users != 0) {
      return;
    }
    Target target;
    target.zk = zk();
    target.tls = paths_.certificate;
    Deadline deadline = session_.deadline(join_patience);
    Status kept;
    do {  // the app scheduler may still be starting
      kept = keep_users_of_idle_volumes(session_, target);
    } while (!kept && !deadline.has_passed() && session_.wait(join_pause));
    if (!kept) {
      stdio::println(stderr, " warning: stopped apps may lose access to their volumes: {}",
                     kept.error().message);
    }
    print_beyond(session_, target, stderr);
  }

  Session& session_;
  ports::Disk& disk_;
  const JoinFlags& flags_;
  const NodePaths& paths_;
  JoinWishes wishes_;
  std::string super_;     // user:password
  StoredCluster stored_;  // in the data that the machine has already
};

}  // namespace

Result<std::string> super_of(const std::string& auth) {
  constexpr std::string_view scheme = "digest:";
  if (!auth.empty() && (!auth.starts_with(scheme) || auth.find(':', scheme.size()) == auth.npos)) {
    return Error{ErrorCode::invalid_argument, "--auth is digest:super:PASSWORD"};
  }
  return auth.empty() ? std::string() : auth.substr(scheme.size());
}

Status start_first_node(Session& session, const JoinFlags& flags, const NodePaths& paths) {
  return FirstNode(session, flags, paths).run();
}

}  // namespace synod::cli
