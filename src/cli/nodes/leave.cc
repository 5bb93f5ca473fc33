// `synod leave`: the node asks the node controller for its own removal.
#include <algorithm>
#include <cstdio>

#include "cli/client/waiting.h"
#include "cli/nodes/join.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/installed.h"
#include "server/config/secret_file.h"
#include "server/node/standing.h"
#include "server/processes/local_node.h"
#include "server/processes/local_volumes.h"
#include "server/processes/supervisor.h"
#include "server/roles/node_role.h"

namespace synod::cli {
namespace {

// Enough for an election, if this machine led.
constexpr Duration removal_end_timeout = Duration::seconds(45);

std::string agent_directory(const NodePaths& paths) {
  return paths.has_units() ? installed_work_dirs().front() : paths.directory + "/a1";
}

// Also after a join that was interrupted, or that an earlier release made without a token.
bool has_joined(ports::Disk& disk, const NodePaths& paths) {
  if (disk.exists(paths.node_file).value_or(true)) {
    return true;
  }
  if (paths.has_units()) {
    return disk.exists(joined_settings_path).value_or(true);
  }
  const ClusterFile file = read_cluster_file(disk, paths.directory).value_or({});
  return std::ranges::any_of(file.of_role("agent"), [](const ClusterProcess* agent) {
    return !ports::is_loopback({ports::parse_host_port(agent->address, 0).value_or({}).host, 0});
  });
}

Status leave_alone(Session& session, const NodePaths& paths) {
  SYNOD_TRY_ASSIGN(const auto lock, lock_node(session, paths));
  if (!has_joined(session.machine().disk(), paths)) {
    return {};
  }
  if (stop_local_node(session, paths) != exit_success) {
    return Error{ErrorCode::internal, "some of its servers or tasks did not stop"};
  }
  return set_local_state_aside(session.machine().disk(), paths);
}

Status check_no_volumes(const NodePaths& paths, const std::string& host) {
  std::string found;
  for (const std::string& path : unreplicated_volumes(agent_directory(paths))) {
    found += "\n  " + path;
  }
  if (found.contains(agent_directory(paths) + "/members/")) {
    found += "\nMove the members of ensembles with: synod drain " + host;
  }
  return found.empty() ? Status()
                       : Error{ErrorCode::permission_denied,
                               "this machine has data that exists nowhere else:" + found +
                                   "\nMove volumes with: synod volume move APP AGENT, and delete "
                                   "those that are set aside with: synod volume rm. Or copy it "
                                   "away, then type: synod leave --lose-data"};
}

// The agent stops the machine's servers when its turn has come, and deletes the node file.
Result<bool> await_own_removal(Session& session, const NodePaths& paths, const Target& target,
                               const std::string& host, Waiting& waiting) {
  ports::Disk& disk = session.machine().disk();
  while (disk.exists(paths.node_file).value_or(true)) {
    // The cluster has not waited for it.
    if (is_gone_agent(disk, agent_directory(paths))) {
      SYNOD_TRY(leave_alone(session, paths));
      return true;
    }
    if (waiting.is_due("leaving")) {
      waiting.tell(host, "leaving",
                   "its apps and servers are being replaced; see synod nodes. An app whose "
                   "deployment is paused stays until synod promote or synod rollback");
      const auto role =
          ask_controller(session, target, "self", json::Value::object({{"host", host}}));
      if (role && !(*role)["leaving"].as_bool() && disk.exists(paths.node_file).value_or(false)) {
        return Error{ErrorCode::refused, "the removal of this machine was cancelled"};
      }
    }
    if (!waiting.goes_on()) {
      return false;
    }
  }
  return true;
}

// The cluster forgets the node after its servers have stopped. `pem`: its deleted TLS file.
Status await_end_of_removal(Session& session, const NodePaths& paths, const Target& target,
                            const std::string& pem) {
  std::string roots;
  for (const machine::CertificateFacts& one : machine::certificates_in(pem)) {
    roots += one.is_root ? one.pem : "";
  }
  std::vector<std::string> hosts;
  hosts.reserve(target.coordinators.size());
  for (const std::string& server : target.coordinators) {
    hosts.push_back(ports::parse_host_port(server, 0).value_or({}).host);
  }
  SYNOD_TRY_ASSIGN(const auto lock, lock_node(session, paths));
  const std::string roots_file = paths.certificate + ".ca";
  SYNOD_TRY(write_secret(roots_file, roots));
  using Kind = Standing::Kind;
  std::optional<Kind> kind = Kind::unknown;  // none while a query is under way
  StandingQuery query(session.lane(), session.machine().network(), roots_file);
  Deadline deadline = session.deadline(removal_end_timeout);
  while (!kind || kind == Kind::unknown || kind == Kind::member) {
    if (std::exchange(kind, std::nullopt)) {
      query.ask(pem, hosts, [&kind](const Standing& standing) { kind = standing.kind; });
    }
    if (deadline.has_passed() || !session.wait(Duration::millis(300))) {
      stdio::println(stderr,
                     " warning: no master has confirmed the end of the removal; see synod nodes");
      break;
    }
  }
  return session.machine().disk().remove(roots_file);
}

Result<bool> request_own_removal(Session& session, const NodePaths& paths, bool now, bool lose_data,
                                 Waiting& waiting) {
  ports::Disk& disk = session.machine().disk();
  SYNOD_TRY_ASSIGN(const NodeFile own, read_node_file(disk, paths.node_file));
  SYNOD_TRY(lose_data ? Status() : check_no_volumes(paths, own.host));
  const std::string pem = read_content(paths.certificate).value_or("");
  auto target = find_target(session, {.directory = paths.directory, .tls = paths.certificate});
  session.show({});
  const auto begun =
      target
          ? ask_controller(
                session, *target, "self",
                json::Value::object(
                    {{"host", own.host}, {"leave", true}, {"now", now}, {"lose_data", lose_data}}))
          : target.error();
  if (begun) {
    SYNOD_TRY_ASSIGN(const bool has_stopped,
                     await_own_removal(session, paths, *target, own.host, waiting));
    SYNOD_TRY(has_stopped ? await_end_of_removal(session, paths, *target, pem) : Status());
    return has_stopped;
  }
  // The last machine, or one that was removed while it was off.
  if ((!now || !lose_data) && disk.exists(paths.node_file).value_or(true) &&
      !is_gone_agent(disk, agent_directory(paths))) {
    return Error{begun.error().code, begun.error().message +
                                         ". To stop this machine's servers without the cluster: "
                                         "synod leave --now --lose-data"};
  }
  SYNOD_TRY(leave_alone(session, paths));
  return true;
}

// No node controller knows this machine.
Result<bool> leave_unmanaged(Session& session, const NodePaths& paths, bool is_forced) {
  if (!has_joined(session.machine().disk(), paths)) {
    return Error{ErrorCode::invalid_argument,
                 std::string("this machine is a cluster of its own, or in none, and has none to "
                             "leave; stop it with ") +
                     (paths.has_units() ? "systemctl disable --now synod.target" : "synod down")};
  }
  if (!is_forced) {
    return Error{ErrorCode::unsupported,
                 "this machine has joined without a token, or its join has not ended. Remove it "
                 "from its cluster with `synod node remove NAME`. Then stop its servers and set "
                 "their state aside: synod leave --now --lose-data"};
  }
  SYNOD_TRY(leave_alone(session, paths));
  return true;
}

}  // namespace

int leave_main(const std::vector<std::string>& arguments) {
  std::string directory;
  bool lose_data = false;
  bool now = false;
  bool tasks = false;
  Flags flags("leave");
  flags.text("dir=DIR", &directory, "the directory that `synod join --dir` was given");
  flags.toggle("lose-data", &lose_data,
               "leave even if apps have their only data here, or if this is the last machine");
  flags.toggle("now", &now, "stop app instances at once, without waiting for their replacements");
  flags.toggle("tasks", &tasks, "only stop the tasks that the package's agent has left running");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  Session session;
  if (tasks) {
    return end_installed_tasks(session);
  }
  ports::Disk& disk = session.machine().disk();
  const NodePaths paths = node_paths(disk, directory);
  Waiting waiting(session);
  const Result<bool> left = disk.exists(paths.node_file).value_or(false)
                                ? request_own_removal(session, paths, now, lose_data, waiting)
                                : leave_unmanaged(session, paths, now && lose_data);
  if (!left) {
    return fail("leave", left.error());
  }
  stdio::println("{}", *left ? " this machine has left its cluster"
                             : " the cluster continues to remove this machine");
  return *left ? exit_success : waiting.exit_code();
}

}  // namespace synod::cli
