#include "server/processes/local_node.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "platform/machine/posix/environments.h"
#include "platform/machine/posix/proc.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/installed.h"
#include "server/duties/node_ingress.h"
#include "server/processes/down.h"
#include "server/processes/host_name.h"
#include "server/processes/join_start.h"
#include "server/processes/local_volumes.h"
#include "server/processes/set_aside.h"

namespace synod::cli {
namespace {

// host:port of agents whose tasks run here and have their sandbox below `work_dir`. Tasks in images
// see their sandbox elsewhere, and name the same agent.
std::set<std::string> agents_of_tasks(const std::string& work_dir) {
  std::set<std::string> agents;
  for (const std::int64_t pid : machine::all_pids()) {
    const auto environment = machine::read_kernel_file(fmt::format("/proc/{}/environ", pid));
    std::string sandbox;
    std::string agent;
    for (const std::string& one :
         machine::split_zero_ended(environment ? *environment : std::string())) {
      if (one.starts_with("MESOS_DIRECTORY=")) {
        sandbox = one.substr(one.find('=') + 1);
      } else if (one.starts_with("MESOS_AGENT_ENDPOINT=")) {
        agent = one.substr(one.find('=') + 1);
      }
    }
    if (!agent.empty() && sandbox.starts_with(work_dir + "/") &&
        !machine::has_own_file_at(pid, work_dir)) {
      agents.insert(agent);
    }
  }
  return agents;
}

}  // namespace

int end_installed_tasks(Session& session) {
  const std::set<std::string> agents = agents_of_tasks(installed_work_dirs().front());
  const auto left = [&] {
    // The data plane outlives the agent, as tasks do.
    auto all = session.machine().processes().find_by_environment(
        "SYNOD_DATAPLANE", installed_work_dirs().front() + "/dataplane");
    const auto members = session.machine().processes().find_by_environment(
        "SYNOD_MEMBERS", installed_work_dirs().front() + "/members");
    all.append_range(members);
    for (const std::string& agent : agents) {
      const auto found =
          session.machine().processes().find_by_environment("MESOS_AGENT_ENDPOINT", agent);
      all.append_range(found);
    }
    return all;
  };
  const auto before = left();
  const auto tasks = std::count_if(before.begin(), before.end(), [](const auto& process) {
    return process.argv.size() > 1 && process.argv[1] == "executor";
  });
  if (!end_tasks(session, left)) {
    return fail("leave", Error{ErrorCode::internal, "some tasks of this machine did not stop"});
  }
  if (tasks > 0) {
    stdio::println(" {} task{} of this machine stopped", tasks, tasks == 1 ? "" : "s");
  }
  return exit_success;
}

int stop_local_node(Session& session, const NodePaths& paths) {
  if (!paths.has_units()) {
    return take_down(session, paths.directory);
  }
  const Status stopped = run_program(
      session, {"systemctl", "--quiet", "disable", "--now", "synod.target", "synod-agent.service",
                "synod-services.service", "synod-master.service", "synod-coordinator.service"});
  const Status all = stopped ? run_program(session, ingress_off_command()) : stopped;
  return all ? end_installed_tasks(session) : fail("leave", all.error());
}

Status set_local_state_aside(ports::Disk& disk, const NodePaths& paths) {
  std::vector<std::string> directories;
  std::vector<std::string> files = {paths.super, paths.login, paths.certificate,
                                    paths.spare_config};
  if (paths.has_units()) {
    directories = installed_work_dirs();
    directories.push_back(paths.data);
    files.insert(files.end(), {joined_settings_path, address_as_name_path, paths.zoo_config});
  } else {
    const ClusterFile file = read_cluster_file(disk, paths.directory).value_or({});
    for (const ClusterProcess& process : file.processes) {
      directories.push_back(paths.directory + "/" + process.id);
    }
    files.push_back(cluster_file_path(paths.directory));
  }
  files.push_back(paths.node_file);
  Status result;
  for (const std::string& directory : directories) {
    if (!disk.exists(directory).value_or(false)) {
      continue;
    }
    const auto aside = set_aside(disk, directory);
    if (!aside) {
      result = with_context("this machine has left its cluster, but " + directory +
                                " must be moved away before it joins one again",
                            aside.error());
    } else if (!volumes_with_data(*aside).empty()) {
      stdio::println(" its volumes are now in {}", *aside);
    }
  }
  for (const std::string& file : files) {
    const Status removed = disk.remove(file);
    if (!removed && removed.error().code != ErrorCode::not_found) {
      result =
          with_context("this machine has left its cluster, but still has " + file, removed.error());
    }
  }
  return result;
}

}  // namespace synod::cli
