// `synod cluster recover`: a joined node's coordinator becomes the only voter of a new ensemble.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <sstream>

#include "cli/data/cluster_backup.h"
#include "cli/data/recover.h"
#include "cli/nodes/join.h"
#include "cli/nodes/node_checks.h"
#include "coordination/coordinator/config/zoo_config.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/installed.h"
#include "server/config/secret_file.h"
#include "server/config/typed.h"
#include "server/config/zoo_config_file.h"
#include "server/processes/down.h"
#include "server/processes/join_start.h"
#include "server/roles/moved_control_plane.h"
#include "server/roles/node_role.h"
#include "server/session/word.h"

namespace synod::cli {
namespace {

constexpr std::uint16_t usual_client_port = 2181;
// A survivor that is only slow would lose its newer data.
constexpr Duration survivor_timeout = Duration::seconds(5);

// Server lines would be listed as members, although the new ensemble does not have them.
std::string without_other_servers(const std::string& config, std::uint32_t own) {
  std::istringstream lines(config);
  std::string kept;
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with("server.") || line.starts_with(fmt::format("server.{}=", own))) {
      kept += line + "\n";
    }
  }
  return kept;
}

bool is_serving(Session& session, const ports::HostPort& server) {
  auto said = ask_word(session, server, "mntr", Duration::seconds(2));
  return lines_of_mntr(std::move(said).value_or(""))["zk_synod_serving"] == "1";
}

// The applied slot counts first: a deposed leader's log may end with entries that nobody accepted.
struct LogProgress {
  std::uint64_t applied = 0;
  std::uint64_t last = 0;

  friend auto operator<=>(const LogProgress&, const LogProgress&) = default;
};
using Survivors = std::map<std::string, LogProgress>;  // by host

// Those that answer. An error if one has a quorum.
Result<Survivors> ask_survivors(Session& session, const Target& target) {
  Survivors survivors;
  for (const std::string& server : target.coordinators) {
    SYNOD_TRY_ASSIGN(const ports::HostPort at, ports::parse_host_port(server, 0));
    auto values = lines_of_mntr(ask_word(session, at, "mntr", survivor_timeout).value_or(""));
    if (values["zk_synod_serving"] == "1") {
      return Error{ErrorCode::busy, server +
                                        " has a quorum, so there is nothing to recover. To "
                                        "remove a lost node: synod node remove NAME"};
    }
    if (values.contains("zk_synod_slot_last")) {
      survivors[at.host] = {std::strtoull(values["zk_synod_slot_applied"].c_str(), nullptr, 10),
                            std::strtoull(values["zk_synod_slot_last"].c_str(), nullptr, 10)};
    }
  }
  return survivors;
}

// A node's settings name only the coordinators that there were when it joined.
Target with_members(Target target, const coordinator::Replayed& replayed) {
  for (const auto& member : replayed.membership.members()) {
    const auto config = coordinator::parse_server_lines("server.1=" + member.address).value_or({});
    for (const coordinator::ServerLine& line : config.servers) {
      const auto client = line.secure_client ? line.secure_client : line.client;
      const std::string server = ports::to_string(
          ports::HostPort{line.peer.host, client ? client->port : usual_client_port});
      if (!std::ranges::contains(target.coordinators, server)) {
        target.coordinators.push_back(server);
      }
    }
  }
  return target;
}

Status check_is_newest(Session& session, const Target& target, const std::string& own_host,
                       const coordinator::DataPlace& place) {
  const auto replayed = coordinator::replay(session.machine().disk(), place, {});
  SYNOD_TRY_ASSIGN(Survivors others,
                   ask_survivors(session, replayed ? with_members(target, *replayed) : target));
  const auto running = others.extract(own_host);
  if (others.empty()) {
    stdio::println("No other coordinator answers.");
    return {};
  }
  LogProgress own = running.empty() ? LogProgress() : running.mapped();
  if (running.empty()) {
    if (!replayed) {
      return {};  // the recovery reports that, or resumes an interrupted one
    }
    own = {std::max(replayed->chosen, replayed->snapshot).value(), replayed->slot.value()};
  }
  const auto newest = std::ranges::max_element(others, {}, &Survivors::value_type::second);
  if (own < newest->second) {
    return Error{ErrorCode::invalid_argument,
                 fmt::format("{} has newer data (slot {} applied, {} received) than this node ({}, "
                             "{}). Nothing was changed; run this command there. To discard that "
                             "data, stop its coordinator first",
                             newest->first, newest->second.applied, newest->second.last,
                             own.applied, own.last)};
  }
  for (const auto& [host, progress] : others) {
    stdio::println("{} answers, and is not ahead of this node (slot {}).", host, progress.applied);
  }
  return {};
}

Status await_service(Session& session, const ports::HostPort& own) {
  const Instant deadline = session.lane().now() + Duration::seconds(60);
  while (!is_serving(session, own)) {
    if (session.lane().now() > deadline || !session.wait(Duration::millis(200))) {
      return Error{ErrorCode::timed_out, "the coordinator does not serve yet; see its log"};
    }
  }
  return {};
}

// Before anything is changed.
Status check_address(Session& session, const NodePaths& paths, const std::string& former,
                     const std::string& wanted) {
  if (wanted.empty() || wanted == former) {
    return check_own_address(session, former)
               ? Status()
               : Error{ErrorCode::invalid_argument, "this machine no longer has the address " +
                                                        former + ": pass --ip with its new one"};
  }
  if (!paths.has_units() || read_secret(paths.super).empty() ||
      !session.machine().disk().exists(paths.node_file).value_or(false)) {
    return Error{
        ErrorCode::unsupported,
        "--ip needs the package, a secure cluster, and its super:PASSWORD in " + paths.super};
  }
  return check_own_address(session, wanted);
}

// As after a restore, `join` builds the node's files from its data.
Result<int> found_again_at(Session& session, const NodePaths& paths, const std::string& address) {
  JoinFlags flags;
  flags.hosts = {address};
  flags.first = true;
  flags.path =
      zkclient::parse_connect_string(installed_zk(session.machine().disk())).value_or({}).path;
  stdio::println(" if this is interrupted: synod join --first {}", address);
  SYNOD_TRY(session.machine().disk().remove(paths.node_file));
  SYNOD_TRY(session.machine().disk().remove(paths.zoo_config));
  SYNOD_TRY(create_secure_cluster(session, flags, paths));
  SYNOD_TRY(call_other_nodes(session, paths, address));
  return exit_success;
}

void print_next_steps(bool is_secure) {
  stdio::println("{}", is_secure
                           ? " this node serves alone; spares and the other surviving nodes now "
                             "rejoin the control plane by themselves"
                           : " this node serves alone");
  stdio::println("{}",
                 as_typed(" keep the lost nodes off until they are wiped: if they start without "
                          "reaching this one, they can form a second cluster.\n"
                          " Remove each, where you are logged in: synod node remove NAME"));
  stdio::println("{}", as_typed(" no task starts on a local volume until all others are back or "
                                "removed, and you run: synod node set --all-returned"));
}

Result<int> recover_here(Session& session, const ClusterFlags& flags) {
  ports::Disk& disk = session.machine().disk();
  const NodePaths paths = node_paths(disk, flags.target.directory);
  const std::string text = read_content(paths.zoo_config).value_or("");
  const std::size_t myid = text.find("\nmyid=");
  if (!joined_paths(paths.zoo_config) || myid == std::string::npos) {
    return Error{
        ErrorCode::not_found,
        "run this as root on a control plane node of `synod join`. For other coordinators: "
        "synod data recover"};
  }
  const auto own = static_cast<std::uint32_t>(std::strtoul(text.c_str() + myid + 6, nullptr, 10));
  SYNOD_TRY_ASSIGN(const coordinator::ZooConfig config, read_zoo_config(disk, paths.zoo_config));
  const coordinator::ServerLine* line = config.find_server(NodeId(own));
  if (line == nullptr) {
    return Error{ErrorCode::corrupt, paths.zoo_config + " has no line for this server"};
  }
  SYNOD_TRY_ASSIGN(const Target target, find_target(session, flags.target));
  SYNOD_TRY_ASSIGN(auto lock, lock_node(session, paths));
  const coordinator::DataPlace place{config.data_log_dir + "/log", config.data_dir + "/snapshots"};
  SYNOD_TRY(check_is_newest(session, target, line->peer.host, place));
  SYNOD_TRY(check_address(session, paths, line->peer.host, flags.ip));
  SYNOD_TRY_ASSIGN(const auto zk, zkclient::parse_connect_string(target.zk));
  const RecoverOptions options{.yes = flags.yes, .starts_it = true, .masters_path = zk.path};
  if (paths.has_units()) {
    SYNOD_TRY(run_program(session, {"systemctl", "stop", "synod-coordinator.service"}));
  } else {
    end_servers(session, paths.directory);
  }
  // A failure before the data is replaced leaves the file as it was, and the ensemble's log
  // decides.
  auto code = recover_data(session.machine(), config.data_dir, place, options);
  if (paths.has_units()) {
    SYNOD_TRY(run_program(session, {"chown", "-R", paths.user() + ":", config.data_dir}));
  }
  if (code && *code == exit_success) {
    if (!flags.ip.empty() && flags.ip != line->peer.host) {
      lock.reset();
      return found_again_at(session, paths, flags.ip);
    }
    SYNOD_TRY(replace_private_file(paths.zoo_config, without_other_servers(text, own)));
  }
  SYNOD_TRY(resume_node(session, paths));
  if (!code || *code != exit_success) {
    return code;
  }
  SYNOD_TRY(await_service(session, {line->peer.host, 2181}));
  if (paths.has_units()) {
    // Their sessions are gone. Until they notice, they send clients to a lost leader.
    SYNOD_TRY(run_program(
        session, {"systemctl", "try-restart", "synod-master.service", "synod-services.service"}));
  }
  print_next_steps(disk.exists(paths.node_file).value_or(false));
  return exit_success;
}

}  // namespace

int recover_cluster(const ClusterFlags& flags) {
  Session session(LogLevel::error, machine::Others::nothing);
  const Result<int> code = recover_here(session, flags);
  return code ? *code : fail("cluster", code.error());
}

}  // namespace synod::cli
