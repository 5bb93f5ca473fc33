#include "server/roles/node_role.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/controllers/nodes/join_token.h"
#include "server/calls/rights_client.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/secret_file.h"
#include "server/config/secrets_key.h"
#include "server/processes/down.h"
#include "server/processes/join_start.h"
#include "server/processes/local_node.h"
#include "server/processes/set_aside.h"
#include "server/roles/moved_control_plane.h"
#include "server/roles/own_settings.h"
#include "server/roles/stored_ca.h"

namespace synod::cli {
namespace {

constexpr Duration controller_timeout = Duration::seconds(30);
constexpr Duration lock_timeout = Duration::seconds(120);
constexpr Duration node_retry_delay = Duration::millis(200);

// A coordinator with another number has left the ensemble, and its data would be refused.
Status retire_coordinator(Session& session, const NodePaths& paths, std::uint32_t number) {
  ports::Disk& disk = session.machine().disk();
  const std::string config = read_content(paths.zoo_config).value_or("");
  const bool has_data = disk.exists(paths.data + "/log").value_or(false);
  if (config.contains(fmt::format("\nmyid={}\n", number)) || (config.empty() && !has_data)) {
    return {};
  }
  if (paths.has_units()) {
    SYNOD_TRY(run_program(session, {"systemctl", "--quiet", "disable", "synod.target"}));
    SYNOD_TRY(
        run_program(session, {"systemctl", "--quiet", "disable", "--now", "synod-services.service",
                              "synod-master.service", "synod-coordinator.service"}));
  } else {
    end_servers(session, paths.directory);
  }
  if (disk.exists(paths.data).value_or(false)) {
    SYNOD_TRY(set_aside(disk, paths.data));
  }
  for (const std::string& file : {paths.login, paths.zoo_config}) {
    SYNOD_TRY(disk.exists(file).value_or(false) ? disk.remove(file) : Status());
  }
  return {};
}

// Such as etcd's port, which clients expect again when the node returns to the control plane.
Result<std::string> keep_own_settings(ports::Disk& disk, const NodePaths& paths,
                                      const std::string& host) {
  if (disk.exists(paths.zoo_config).value_or(false)) {
    SYNOD_TRY_ASSIGN(const std::string config, read_content(paths.zoo_config));
    SYNOD_TRY(ports::write_file_atomically(disk, paths.spare_config, own_settings(config)));
  }
  std::string own = own_settings(read_content(paths.spare_config).value_or(""));
  // They may name the former address, at which no coordinator could start.
  const auto former = read_node_file(disk, paths.node_file);
  if (!own.empty() && former && former->host != host) {
    SYNOD_TRY_ASSIGN(const std::string aside, set_aside(disk, paths.spare_config));
    stdio::println(stderr, " the address has changed, so the coordinator does not use {}", aside);
    return std::string();
  }
  return own;
}

Status write_control_plane_secrets(ports::Disk& disk, const NodePaths& paths,
                                   const json::Value& role) {
  const std::string keys(role["secrets_keys"].as_string());
  const auto own = read_secrets_key(paths.secrets_key);
  if (!keys.empty() && (!own || access::text_of_secret_keys(*own) != keys)) {
    if (disk.exists(paths.secrets_key).value_or(false)) {
      SYNOD_TRY(set_aside(disk, paths.secrets_key));  // backups of an earlier cluster may need it
    }
    SYNOD_TRY(write_secret(paths.secrets_key, keys, paths.user()));
  }
  return write_secret(paths.login, std::string(role["login"].as_string()), paths.user());
}

Result<JoinPlan> plan_role(const NodePaths& paths, const std::string& host,
                           const json::Value& role) {
  SYNOD_TRY_ASSIGN(const coordinator::ZooConfig members,
                   coordinator::parse_members(std::string(role["members"].as_string())));
  if (std::ranges::all_of(members.servers, &coordinator::ServerLine::observer)) {
    return Error{ErrorCode::malformed, "the master has named no coordinator"};
  }
  JoinWishes wishes;
  wishes.own_address = host;
  wishes.path = role["path"].as_string();
  wishes.coordinator = role["number"].as_int() != 0;
  wishes.super_digest = role["super_digest"].as_string();
  wishes.tls = paths.certificate;
  wishes.admits_tasks = role["admits_tasks"].as_bool();
  wishes.login_path = paths.login;
  wishes.data_dir = paths.data;
  wishes.zoo_config = paths.zoo_config;
  wishes.directory = paths.directory;
  wishes.node_file = paths.node_file;
  wishes.overlay = role["overlay"].as_string();
  wishes.subnet = role["subnet"].as_string();
  return plan_join(wishes, members, own_path());
}

Status leave_cluster(Session& session, const NodePaths& paths, const json::Value& role) {
  ports::Disk& disk = session.machine().disk();
  if (stop_local_node(session, paths) != exit_success) {
    return Error{ErrorCode::internal, "some of its servers or tasks did not stop"};
  }
  const access::SecretKeys keys = read_secrets_key(paths.secrets_key).value_or({});
  if (!keys.empty() && std::ranges::all_of(keys, [&role](const Bytes& key) {
        return std::ranges::contains(role["key_ids"].items(),
                                     json::Value(access::id_of_secret_key(key)));
      })) {
    SYNOD_TRY(disk.remove(paths.secrets_key));
  }
  return set_local_state_aside(disk, paths);
}

// The machine may have joined again since the cluster said so.
Status leave_if_removed(Session& session, const NodePaths& paths, const std::string& key_id) {
  SYNOD_TRY_ASSIGN(const auto lock, lock_node(session, paths));
  SYNOD_TRY_ASSIGN(const auto chain, machine::read_certificates(paths.certificate));
  return !chain.empty() && chain.front().key_id == key_id ? leave_cluster(session, paths, {})
                                                          : Status();
}

Status follow_role(Session& session, const NodePaths& paths, const std::string& master) {
  SYNOD_TRY_ASSIGN(const auto lock, lock_node(session, paths));
  SYNOD_TRY_ASSIGN(const NodeFile own, read_node_file(session.machine().disk(), paths.node_file));
  session.show({});
  session.reach_members_by(paths.certificate);
  Target target;
  target.masters = {master};
  SYNOD_TRY_ASSIGN(const json::Value role,
                   ask_controller(session, target, "self",
                                  json::Value::object({{"host", own.host}, {"details", true}})));
  return role["removed"].as_bool() ? leave_cluster(session, paths, role)
         : role["number"].as_int() == own.number
             ? follow_moved_control_plane(session, paths, own.host, role)
             : take_role(session, paths, own.host, role, false);
}

}  // namespace

Result<json::Value> ask_controller(Session& session, const Target& target, const std::string& what,
                                   const json::Value& body) {
  Deadline deadline = session.deadline(controller_timeout);
  for (;;) {
    auto answer =
        ask_rights(session, target, "POST", std::string(nodes::nodes_route) + "/" + what, body);
    const bool may_pass = !answer && (answer.error().code == ErrorCode::unreachable ||
                                      answer.error().code == ErrorCode::timed_out);
    if (!may_pass || deadline.has_passed() || !session.wait(node_retry_delay)) {
      return answer;
    }
  }
}

Result<std::unique_ptr<ports::DirectoryLock>> lock_node(Session& session, const NodePaths& paths) {
  ports::Disk& disk = session.machine().disk();
  const std::string directory =
      paths.has_units() ? "/run/synod-node" : paths.directory + "/node.lock";
  SYNOD_TRY(disk.make_directories(directory));
  if (!paths.has_units()) {
    session.slowness().set_data_directory(paths.directory);
  }
  Deadline deadline = session.deadline(lock_timeout);
  auto lock = disk.lock(directory);
  while (!lock && lock.error().code == ErrorCode::busy && !deadline.has_passed() &&
         session.wait(node_retry_delay)) {
    lock = disk.lock(directory);
  }
  return lock;
}

Status take_role(Session& session, const NodePaths& paths, const std::string& host,
                 const json::Value& role, bool starts_agent) {
  ports::Disk& disk = session.machine().disk();
  SYNOD_TRY_ASSIGN(JoinPlan plan, plan_role(paths, host, role));
  SYNOD_TRY_ASSIGN(const std::string own, keep_own_settings(disk, paths, host));
  if (plan.coordinator) {
    plan.zoo_config += own;  // of two lines with one key, the last takes effect
    plan.own.files[paths.zoo_config] = plan.zoo_config;
  }
  SYNOD_TRY(retire_coordinator(session, paths, plan.number));
  SYNOD_TRY(plan.coordinator ? write_control_plane_secrets(disk, paths, role) : Status());
  SYNOD_TRY(paths.has_units() ? start_units(session, plan, starts_agent)
                              : restart_own(session, plan));
  return write_node_file(disk, paths.node_file, {host, plan.number});
}

Status resume_node(Session& session, const NodePaths& paths) {
  if (!paths.has_units()) {
    SYNOD_TRY_ASSIGN(const ClusterFile file,
                     read_cluster_file(session.machine().disk(), paths.directory));
    if (session.machine().processes().alive(file.supervisor)) {
      return {};
    }
    end_servers(session, paths.directory);
    return start_keeper(session, paths.directory, file.tls);
  }
  const bool has_coordinator = session.machine().disk().exists(paths.zoo_config).value_or(false);
  return run_program(session, {"systemctl", "--quiet", "start",
                               has_coordinator ? "synod.target" : "synod-agent.service"});
}

int node_role_main(const std::vector<std::string>& arguments) {
  std::string node_file;
  std::string master;
  std::string removed;
  std::string extend;
  Flags flags("node-role", "start or stop this machine's servers (internal; started by agents)");
  flags.path("node_file=FILE", &node_file, "as the agent has it");
  flags.text("master=ADDRESS", &master, "the leading master");
  flags.text("removed=KEY_ID", &removed, "instead: leave, if the node's certificate has this key");
  flags.text("extend=ZNODE", &extend,
             "instead: extend an expired certificate with this cluster's CA");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (node_file.empty() || (master.empty() && removed.empty() && extend.empty())) {
    return fail("node-role",
                {ErrorCode::invalid_argument, "--node_file and --master are required"});
  }
  Session session;
  const NodePaths paths = NodePaths::of_node_file(node_file);
  const Status done = !master.empty()    ? follow_role(session, paths, master)
                      : !removed.empty() ? leave_if_removed(session, paths, removed)
                                         : extend_own_certificate(session.machine().disk(), paths,
                                                                  extend, session.lane().wall());
  return done ? exit_success : fail("node-role", done.error());
}

}  // namespace synod::cli
