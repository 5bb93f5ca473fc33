// `synod join HOST`: this machine becomes an agent of HOST's cluster, and with --coordinator a
// voter of its ensemble, too. `synod join --first ADDRESS` founds a cluster that others can join.
#include "cli/nodes/join.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <set>

#include "cli/client/local_users.h"
#include "cli/cluster/stored_cluster.h"
#include "cli/nodes/join_key.h"
#include "cli/nodes/join_member.h"
#include "cli/nodes/node_checks.h"
#include "coordination/coordinator/journal/offline.h"
#include "coordination/coordinator/zookeeper/authentication.h"
#include "orchestration/rights/keeper.h"
#include "platform/base/input_limits.h"
#include "platform/http/members.h"
#include "platform/machine/crypto/key_store.h"
#include "platform/machine/posix/socket_address.h"
#include "server/calls/ensemble.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/expiry.h"
#include "server/config/flags.h"
#include "server/config/installed.h"
#include "server/config/secret_file.h"
#include "server/config/secrets_key.h"
#include "server/config/typed.h"
#include "server/node/bootstrap.h"
#include "server/processes/host_name.h"
#include "server/processes/join_plan.h"
#include "server/processes/join_start.h"
#include "server/processes/supervisor.h"
#include "server/session/cluster_view.h"
#include "server/session/locate.h"
#include "server/session/word.h"

namespace synod::cli {
namespace {

constexpr std::uint16_t coordinator_port = 2181;
constexpr Duration answer_patience = Duration::seconds(10);
// For a new cluster to stand.
constexpr Duration join_patience = Duration::seconds(60);
constexpr Duration join_pause = Duration::millis(200);

class Join {
 public:
  Join(Session& session, const JoinFlags& flags) : session_(session), flags_(flags) {}

  Status run() {
    if (flags_.first && own_tls(session_.machine().disk()).empty()) {
      SYNOD_TRY(check_local_users_are_known());
    }
    SYNOD_TRY(find_places());
    SYNOD_TRY(check_existing_data());
    coordinator::ZooConfig members;
    if (!flags_.first) {
      SYNOD_TRY_ASSIGN(members, ask_members());
    }
    JoinPlan plan = plan_join(wishes_, members, own_path());
    const bool becomes_member = plan.coordinator && !flags_.first && !plan.is_member;
    if (becomes_member) {
      SYNOD_TRY(check_data(plan));
      SYNOD_TRY(check_right());
    }
    SYNOD_TRY(units_ && !master_.empty() ? check_host_name() : Status());
    SYNOD_TRY(write_secrets(plan));
    SYNOD_TRY(flags_.first ? prepare_bootstrap(plan) : Status());
    SYNOD_TRY(becomes_member ? become_member(plan) : start(plan));
    SYNOD_TRY(await_agent(plan.agent));
    if (!flags_.secure) {
      tell(plan);
      if (flags_.first) {
        stdio::println(
            stderr,
            "synod join: warning: without --secure, a node that changes its address does not get "
            "its volumes back, and a lost control plane node is not replaced. See docs/nodes.md; "
            "to convert this cluster: synod cluster secure");
      }
    }
    return {};
  }

 private:
  Status find_places() {
    SYNOD_TRY_ASSIGN(wishes_.through,
                     ports::parse_host_port(flags_.hosts.front(), coordinator_port));
    SYNOD_TRY_ASSIGN(const ports::Address other, resolve_host(session_, wishes_.through));
    wishes_.own_address = other.host;
    wishes_.through_host = other.host;
    if (!flags_.first) {
      SYNOD_TRY_ASSIGN(wishes_.own_address, machine::own_address_towards(other));
    } else {
      SYNOD_TRY(check_own_address(session_, other.host));
    }
    SYNOD_TRY_ASSIGN(wishes_.super, super_of(flags_.auth));
    const NodePaths paths = node_paths(session_.machine().disk(), flags_.directory);
    units_ = paths.has_units();
    wishes_.first = flags_.first;
    wishes_.coordinator = flags_.coordinator || flags_.first;
    wishes_.path = flags_.path;
    wishes_.directory = paths.directory;
    wishes_.data_dir = paths.data;
    wishes_.zoo_config = paths.zoo_config;
    wishes_.login_path = paths.login;
    wishes_.node_file = flags_.secure ? paths.node_file : "";
    wishes_.admits_tasks = flags_.secure;  // else the operator opts in: it opens the client port
    wishes_.overlay = flags_.overlay;
    super_path_ = paths.super;
    SYNOD_TRY(look_for_coordinator());
    SYNOD_TRY(settle_tls());
    // A cluster that began without a login goes on so.
    wishes_.has_login = wishes_.closed || (flags_.first && wishes_.own_zoo_config.empty()) ||
                        !read_secret(wishes_.login_path).empty();
    return settle_super();
  }

  // By the super user's login more machines join as coordinators, and leave. It is kept for whoever
  // may read the file, so that a failed attempt does not take it along.
  Status settle_super() {
    if (wishes_.super.empty() && wishes_.coordinator) {
      wishes_.super = read_secret(super_path_);
    }
    // The registry that the package has begun here goes on, and has a login of this one's.
    if (wishes_.super.empty() && flags_.first && units_) {
      wishes_.super = read_secret(installed_super_path);
    }
    if (wishes_.super.empty() && flags_.first && wishes_.own_zoo_config.empty()) {
      ports::Entropy& entropy = session_.lane().entropy();
      wishes_.super = fmt::format("super:{:016x}{:016x}", entropy.next(), entropy.next());
    }
    return {};
  }

  // Data that was restored, or that a single machine has begun. The servers would start on it and
  // wait for ever for what they lack.
  Status check_existing_data() {
    ports::Disk& disk = session_.machine().disk();
    const std::string& data = wishes_.data_dir;
    if (!flags_.first || !wishes_.own_zoo_config.empty() ||
        !disk.exists(data + "/log").value_or(false)) {
      return {};
    }
    const auto found = coordinator::replay(disk, {data + "/log", data + "/snapshots"}, {});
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
    if (!stored_.is_open_to(registry_login(wishes_.super))) {
      return Error{ErrorCode::permission_denied,
                   data +
                       " holds a cluster whose state only its own super user opens: pass --auth "
                       "digest:super:PASSWORD with the password that was in its joined.super"};
    }
    return {};
  }

  // The keys that existing data came with stay in their order.
  Status settle_first_key(const KeyRequest& key) const {
    const auto own = read_secrets_key(key.file);
    std::set<std::string> missing = stored_.key_ids;
    for (const Bytes& one : own ? *own : access::SecretKeys()) {
      missing.erase(access::id_of_secret_key(one));
    }
    const bool needs_derived =
        !missing.empty() &&
        missing.erase(access::id_of_secret_key(joined_secrets_key(key.super))) != 0;
    if (!missing.empty()) {
      stdio::println(
          stderr,
          " warning: the secrets in this data cannot be decrypted until you copy the old "
          "cluster's secrets key to {} (mode 600{})",
          key.file, units_ ? ", owner synod" : "");
    }
    return stored_.has_masters && own && !needs_derived
               ? Status()
               : put_joined_secrets_key(key.file, key.super, key.user);
  }

  std::string login() const { return wishes_.super.empty() ? "" : "digest:" + wishes_.super; }

  // Before anything is started that needs them.
  Status write_secrets(const JoinPlan& plan) {
    if (!plan.coordinator || wishes_.super.empty()) {
      return {};
    }
    const KeyRequest key{zk_through(), wishes_.path, wishes_.super,
                         units_ ? installed_secrets_key : secrets_key_in(wishes_.directory),
                         units_ ? installed_user : ""};
    // Repeated where a cluster began, it must not bring back a key that was rotated out.
    const bool has_key = !wishes_.own_zoo_config.empty() &&
                         read_secret(super_path_) == wishes_.super &&
                         session_.machine().disk().exists(key.file).value_or(false);
    SYNOD_TRY(write_secret(super_path_, wishes_.super));
    if (!flags_.first) {
      SYNOD_TRY(obtain_secrets_key(session_, key));
    } else if (!has_key) {
      SYNOD_TRY(settle_first_key(key));
    }
    return wishes_.has_login ? write_secret(wishes_.login_path, registry_login(wishes_.super),
                                            units_ ? installed_user : "")
                             : Status();
  }

  // With certificates a new cluster's coordinators hear only who shows one, as masters do. Those of
  // earlier releases speak clear text, and go on to.
  Status settle_tls() {
    wishes_.tls = own_tls(session_.machine().disk());
    if (wishes_.tls.empty()) {
      return {};
    }
    wishes_.tls = absolute_path(wishes_.tls);
    SYNOD_TRY(check_unexpired(wishes_.tls, session_.lane().wall()));
    SYNOD_TRY(check_certificate(wishes_.tls));
    if (units_) {
      SYNOD_TRY(check_readable(wishes_.tls));
    }
    if (flags_.first) {
      wishes_.closed = wishes_.own_zoo_config.empty() || own_speaks_tls_;
      return {};
    }
    wishes_.closed = true;
    session_.reach_coordinators_as(zk_through());
    const auto answer = ask_word(session_, wishes_.through, "srvr", answer_patience);
    if (!answer) {
      wishes_.closed = false;
      session_.reach_coordinators_as(zk_through());
      without_tls_because_ = answer.error().message;
    }
    return {};
  }

  // The others hear a server only by a certificate for the address from which it comes.
  Status check_certificate(const std::string& path) const {
    SYNOD_TRY_ASSIGN(machine::KeyStore store, machine::read_key_store(path, {}));
    if (const Status ordered = machine::order_chain(store); !ordered) {
      return with_context(path, ordered.error());
    }
    const std::string& own = wishes_.own_address;
    return machine::is_for(store.certificates.front().get(), own)
               ? Status()
               : Error{ErrorCode::invalid_argument,
                       fmt::format("{} is the certificate of another machine: it does not name {}, "
                                   "by which the others reach this one. Set SYNOD_TLS to this "
                                   "machine's own, or create one: synod tls init {}",
                                   path, own, own)};
  }

  // The units' servers run as a user of their own.
  Status check_readable(const std::string& path) {
    const Status read =
        run_program(session_, {"runuser", "-u", installed_user, "--", "test", "-r", path});
    return read ? read
                : Status(Error{ErrorCode::permission_denied,
                               fmt::format("the user {} cannot read {}; try: chgrp {} {} && "
                                           "chmod g+r {}",
                                           installed_user, path, installed_user, path, path)});
  }

  // What may be wrong if nobody answers.
  Error unanswered(Error error) const {
    error.message +=
        wishes_.tls.empty()
            ? "; if it uses TLS, SYNOD_TLS must name this machine's certificate, or pass --token"
            : ", neither in plaintext nor over TLS (" + without_tls_because_ + ")";
    return error;
  }

  // Whether this machine has a zoo.cfg in which it is a server of an ensemble.
  Status look_for_coordinator() {
    ports::Disk& disk = session_.machine().disk();
    const std::string path = units_ ? installed_zoo_config(disk) : wishes_.zoo_config;
    const auto text = ports::read_file(disk, path, limits::zoo_cfg_size);
    const auto config = coordinator::parse_zoo_config(text ? *text : "");
    if (!config || std::none_of(config->servers.begin(), config->servers.end(),
                                [&](const coordinator::ServerLine& server) {
                                  return server.peer.host == wishes_.own_address;
                                })) {
      return {};
    }
    wishes_.own_zoo_config = path;
    own_speaks_tls_ = std::any_of(config->servers.begin(), config->servers.end(),
                                  [](const auto& server) { return server.secure_client; });
    if (flags_.first && !wishes_.super.empty() &&
        coordinator::digest_identity(wishes_.super) != config->super_digest) {
      return Error{ErrorCode::already_exists,
                   "a cluster was already created here, and " + path + " names another super user"};
    }
    return {};
  }

  Result<coordinator::ZooConfig> ask_members() {
    Ensemble ensemble(session_, zk_through(), "");
    if (const Status connected = ensemble.connect(); !connected) {
      return unanswered(connected.error());
    }
    SYNOD_TRY_ASSIGN(const std::string text, ensemble.read("/zookeeper/config"));
    const auto rights = ensemble.read(wishes_.path + rights::records_path);
    const bool is_closed = !rights && rights.error().code == ErrorCode::permission_denied;
    wishes_.has_login = wishes_.closed || is_closed;  // a voter that is told of others stays one
    // A control plane node brings a master, so it can join a cluster that has lost them all.
    const bool needs_master = !wishes_.coordinator || !ensemble.children(wishes_.path);
    ensemble.leave();
    if (needs_master) {
      SYNOD_TRY_ASSIGN(master_, leading_master(session_, zk_through()));
    } else if (units_) {
      master_ = leading_master(session_, zk_through()).value_or("");
    }
    SYNOD_TRY_ASSIGN(coordinator::ZooConfig members, coordinator::parse_members(text));
    if (wishes_.coordinator && members.servers.empty()) {
      return Error{ErrorCode::invalid_argument,
                   "the coordinator there is standalone and accepts no members; create a cluster "
                   "that can grow with synod join --first ADDRESS"};
    }
    return members;
  }

  // A coordinator that was of another cluster would be refused by this one. Data of an attempt that
  // did not come to its end is this one's.
  Status check_data(const JoinPlan& plan) {
    ports::Disk& disk = session_.machine().disk();
    const auto earlier = ports::read_file(disk, wishes_.zoo_config, limits::zoo_cfg_size);
    if ((earlier && earlier->contains(plan.server_line)) ||
        !disk.exists(wishes_.data_dir + "/log").value_or(false)) {
      return {};
    }
    return Error{ErrorCode::already_exists, wishes_.data_dir +
                                                " holds a coordinator's data, and not this "
                                                "cluster's; stop that one and move the data away"};
  }

  Status check_host_name() {
    const json::Value summary = session_.get(master_, "/state-summary").value_or({});
    const std::string& own = wishes_.own_address;
    return choose_node_name(
        session_, is_host_name_taken(summary, session_.machine().host().name(), own), own);
  }

  // Before anything is started.
  Status check_right() {
    Ensemble ensemble(session_, zk_through(), login());
    SYNOD_TRY(ensemble.connect());
    const Status right = ensemble.check_right();
    ensemble.leave();
    return right;
  }

  // A coordinator that has begun a log by itself is waiting for the members of its ensemble.
  Status prepare_bootstrap(const JoinPlan& plan) {
    ports::Disk& disk = session_.machine().disk();
    if (plan.zoo_config.empty() && disk.exists(wishes_.data_dir + "/log").value_or(true)) {
      return {};
    }
    SYNOD_TRY(units_ ? disk.make_directories(wishes_.data_dir)
                     : make_closed_directories(disk, plan.own.directory, plan.own.processes));
    return allow_bootstrap(disk, wishes_.data_dir, plan.zoo_config.empty());
  }

  Status start(const JoinPlan& plan) {
    return units_ ? start_units(session_, plan) : start_own(session_, plan);
  }

  // Another machine may have taken the number that was planned: the plan is replaced.
  Status become_member(JoinPlan& plan) {
    JoiningMember member(session_, zk_through(), login(),
                         [this](const coordinator::ZooConfig& members) {
                           return plan_join(wishes_, members, own_path());
                         });
    SYNOD_TRY_ASSIGN(plan, member.reserve());
    Status started = plan.is_member ? Status() : check_data(plan);
    if (started) {
      started = start(plan);
    }
    if (!started) {
      (void)member.release();  // otherwise the next attempt uses the reservation
      return started;
    }
    return member.promote(plan);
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

  std::string zk_through() const {
    return "zk://" + ports::to_string(wishes_.through) + wishes_.path +
           (wishes_.closed ? "?tls=" + wishes_.tls : "");
  }

  // It knows best: a master may still list one that was here before.
  Status ask_agent(const std::string& agent) {
    SYNOD_TRY_ASSIGN(master_, leading_master(session_, zk_through()));
    const auto answer = session_.get(agent, "/synod/v1/agent");
    if (!answer) {
      // That rights are on it has heard from its master: it belongs to one.
      return answer.error().code == ErrorCode::permission_denied ? Status() : answer.error();
    }
    const json::Value& told = *answer;
    const std::string master(told["master"].as_string());
    if (!master.empty() && master != master_) {
      return Error{
          ErrorCode::not_found,
          fmt::format("the agent at {} follows the master at {}, not {}", agent, master, master_)};
    }
    if (!told["registered"].as_bool()) {
      return Error{ErrorCode::not_found,
                   "the agent at " + agent + " is not registered; see its log"};
    }
    SYNOD_TRY_ASSIGN(const json::Value state, session_.get(agent, "/state"));
    resources_ = state["resources"];
    return {};
  }

  void tell(const JoinPlan& plan) const {
    const std::string size =
        resources_.is_null()
            ? ""
            : fmt::format(", {} cpus, {:.1f} GiB", number_in_words(resources_["cpus"].as_double()),
                          resources_["mem"].as_double() / 1024);
    stdio::println(" {}   agent {}{}{}", flags_.first ? "created a cluster" : "joined", plan.agent,
                   size, plan.coordinator ? ", with a coordinator, a master and a scheduler" : "");
    stdio::println(" console  {}{}", http::scheme_of(session_.tls()), master_);
    if (flags_.first) {
      stdio::println(
          " others   synod join {}                 adds another machine as an agent\n          "
          "synod join {} --coordinator --auth digest:{}\n                                     and "
          "a coordinator, too{}{}",
          wishes_.own_address, wishes_.own_address,
          wishes_.super.empty() ? "super:PASSWORD" : wishes_.super.c_str(),
          wishes_.super.empty() ? "; PASSWORD was printed when the cluster was created"
                                : "; the password is kept in ",
          wishes_.super.empty() ? "" : super_path_.c_str());
      if (wishes_.closed) {
        stdio::println(
            "          each with a certificate of its own, which SYNOD_TLS names there\n"
            " renewal  to have node certificates renewed automatically, in the CA's directory:\n   "
            "       synod tls auto --master {}",
            wishes_.own_address);
      }
    }
    if (!wishes_.tls.empty() && !wishes_.closed) {
      stdio::println(
          " open     the coordinators of this cluster use plaintext, as when it was created: "
          "anyone who can reach\n          them can read and write");
    }
  }

  Session& session_;
  const JoinFlags& flags_;
  JoinWishes wishes_;
  bool units_ = false;
  bool own_speaks_tls_ = false;  // the coordinator that this machine has already
  StoredCluster stored_;         // in the data that a first machine has already
  std::string super_path_;
  std::string without_tls_because_;
  std::string master_;
  json::Value resources_;  // of this machine's agent; null: only the masters tell
};

}  // namespace

Result<std::string> super_of(const std::string& auth) {
  constexpr std::string_view scheme = "digest:";
  if (!auth.empty() && (!auth.starts_with(scheme) || auth.find(':', scheme.size()) == auth.npos)) {
    return Error{ErrorCode::invalid_argument, "--auth is digest:super:PASSWORD"};
  }
  return auth.empty() ? std::string() : auth.substr(scheme.size());
}

Status join_by_address(Session& session, const JoinFlags& flags) {
  return Join(session, flags).run();
}

}  // namespace synod::cli
