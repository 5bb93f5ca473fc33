// `synod down`: everything that carries SYNOD_CLUSTER=<dir> in its environment ends.
#include "cli/cluster/down.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <functional>

#include "cli/config/commands.h"
#include "cli/config/secrets_key.h"
#include "cli/config/typed.h"
#include "orchestration/containerizer/network.h"

namespace synod::cli {
namespace {

constexpr Duration end_poll_interval = Duration::millis(20);
// The supervisor gives each of four stages three seconds before it kills.
constexpr Duration supervisor_patience = Duration::seconds(15);
constexpr Duration task_patience = Duration::seconds(5);
constexpr Duration executor_head_start = Duration::seconds(1);
// For an executor to write down how its task ended.
constexpr Duration note_patience = Duration::millis(300);

using ports::RunningProcess;

// However the program is called: synod, synod-0.3, or "synod (deleted)" after an upgrade.
bool is_subcommand(const RunningProcess& process, const std::string& name) {
  const std::string path = process.argv.empty() ? "" : process.argv[0];
  return process.argv.size() > 1 && process.argv[1] == name &&
         path.find("synod", path.rfind('/') + 1) != std::string::npos;
}

bool is_executor(const RunningProcess& process) {
  return is_subcommand(process, "executor") || is_subcommand(process, "shim");
}

bool is_in_task(const RunningProcess& process) {
  return process.env.contains("MESOS_SANDBOX") && !is_executor(process);
}

bool is_server(const RunningProcess& process) {
  static const std::vector<std::string> names = {"supervise", "keep",     "coordinator", "master",
                                                 "agent",     "services", "sentinel"};
  return std::any_of(names.begin(), names.end(),
                     [&](const std::string& name) { return is_subcommand(process, name); });
}

// Of those that cluster.json lists: what a user calls a process of the cluster.
bool is_listed_server(const RunningProcess& process) {
  return is_server(process) && !is_subcommand(process, "supervise") &&
         !is_subcommand(process, "keep") && !is_subcommand(process, "sentinel");
}

bool is_listed(const ClusterFile& file, const RunningProcess& process) {
  return std::any_of(file.processes.begin(), file.processes.end(),
                     [&](const ClusterProcess& one) { return one.process == process.id; });
}

std::vector<RunningProcess> leftovers(Session& session, const std::string& directory) {
  auto all = session.machine().processes().find_by_environment("SYNOD_CLUSTER", directory);
  const ports::ProcessId self = session.machine().processes().self();
  std::erase_if(all, [&](const RunningProcess& process) { return process.id == self; });
  return all;
}

void signal_all(Session& session, const std::vector<RunningProcess>& all, int number) {
  for (const RunningProcess& process : all) {
    const Status sent = session.machine().processes().signal(process.id, number);
    (void)sent.ok();  // gone already
  }
}

// Waits until `left` says that nothing is left; false when patience ran out or Ctrl-C came.
bool wait_until(Session& session, Duration patience, const std::function<bool()>& done) {
  const Instant deadline = session.lane().now() + patience;
  while (!done()) {
    if (session.lane().now() >= deadline || !session.wait(end_poll_interval)) {
      return done();
    }
  }
  return true;
}

// What all bridged containers share goes with the last one, and no agent is left to see to that.
void remove_container_rules(Session& session, int attempts) {
  ports::Processes& processes = session.machine().processes();
  ports::ProcessSpec spec;
  // The kernel removes an ended container's interface a moment later.
  spec.argv = {"/bin/sh", "-c",
               "for _ in $(seq " + std::to_string(attempts) + "); do (" +
                   containerizer::disconnect_script("") +
                   "); nft list table ip synod || exit 0; sleep 0.1; done"};
  spec.env = {{"PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}};
  if (const auto child = processes.spawn(session.lane(), spec); child.ok()) {
    wait_until(session, task_patience, [&] { return !processes.alive((*child)->id()); });
  }
}

}  // namespace

bool end_tasks(Session& session, const FindProcesses& left, TaskCgroups cgroups) {
  const auto before = left();
  cgroups.note(before);
  // Executors end their task with its grace and note its exit status in a file. Then they would
  // wait for an agent to tell; there is none any more.
  // They come first: a task that ends before its executor knows why counts as failed.
  auto outside_tasks = before;
  std::erase_if(outside_tasks, is_in_task);
  signal_all(session, outside_tasks, SIGTERM);
  const auto only_executors = [&] {
    const auto all = left();
    return std::all_of(all.begin(), all.end(), is_executor);
  };
  if (!wait_until(session, executor_head_start, only_executors)) {
    auto in_tasks = left();
    std::erase_if(in_tasks, std::not_fn(is_in_task));
    signal_all(session, in_tasks, SIGTERM);
  }
  wait_until(session, task_patience, only_executors);
  wait_until(session, note_patience, [&] { return left().empty(); });
  signal_all(session, left(), SIGKILL);
  if (!wait_until(session, task_patience, [&] { return left().empty(); })) {
    return false;
  }
  // The kernel may count an ended process for a moment longer.
  wait_until(session, task_patience, [&] { return cgroups.remove_all(session.machine().disk()); });
  if (std::ranges::any_of(before,
                          [](const auto& one) { return one.env.contains("SYNOD_NETWORK"); })) {
    remove_container_rules(session, 10);
  } else if (::geteuid() == 0) {
    // The last one may have ended just before its agent, which was still cleaning up.
    remove_container_rules(session, 1);
  }
  return true;
}

void end_servers(Session& session, const std::string& directory) {
  const auto servers = [&] {
    auto all = leftovers(session, directory);
    std::erase_if(all, [](const RunningProcess& process) { return !is_server(process); });
    return all;
  };
  signal_all(session, servers(), SIGTERM);
  if (!wait_until(session, task_patience, [&] { return servers().empty(); })) {
    signal_all(session, servers(), SIGKILL);
    wait_until(session, task_patience, [&] { return servers().empty(); });
  }
}

namespace {

// Of tasks that ended after their agent.
void forget_secrets(Session& session, const Result<ClusterFile>& file,
                    const std::string& directory) {
  for (const ClusterProcess* agent :
       file.ok() ? file->of_role("agent") : std::vector<const ClusterProcess*>()) {
    const std::string folder = folder_in_memory(directory + "/" + agent->id, ::geteuid() == 0);
    for (const char* part : {"", ".identities"}) {
      const Status gone =
          folder.empty() ? Status() : session.machine().disk().remove_tree(folder + part);
      (void)gone.ok();  // in memory: it ends with the machine
    }
  }
}

}  // namespace

int take_down(Session& session, const std::string& directory) {
  const auto file = read_cluster_file(session.machine().disk(), directory);
  const auto before = leftovers(session, directory);
  if (before.empty()) {
    std::printf(" nothing runs from %s\n", short_path(directory).c_str());
    return exit_success;
  }
  const auto servers = std::count_if(before.begin(), before.end(), [&](const auto& process) {
    return is_listed_server(process) || (file.ok() && is_listed(*file, process));
  });
  const auto tasks = std::count_if(before.begin(), before.end(), [](const RunningProcess& process) {
    return is_subcommand(process, "executor");
  });
  ports::Processes& processes = session.machine().processes();
  TaskCgroups cgroups;
  cgroups.note(before);
  if (file.ok() && processes.alive(file->supervisor)) {
    const ports::ProcessId supervisor = file->supervisor;
    const Status sent = processes.signal(supervisor, SIGTERM);
    if (sent.ok()) {
      wait_until(session, supervisor_patience, [&] { return !processes.alive(supervisor); });
    }
  }
  end_servers(session, directory);
  if (!end_tasks(
          session, [&] { return leftovers(session, directory); }, cgroups)) {
    const auto left = leftovers(session, directory);
    std::fprintf(stderr, "synod down: %zu processes of %s did not exit (first pid %lld)\n",
                 left.size(), directory.c_str(),
                 left.empty() ? 0LL : static_cast<long long>(left.front().id.pid));
    return exit_failed;
  }
  forget_secrets(session, file, directory);
  std::printf(" %lld %s stopped, %lld processes exited, nothing left behind (state kept in %s)\n",
              static_cast<long long>(tasks), tasks == 1 ? "task" : "tasks",
              static_cast<long long>(servers), short_path(directory).c_str());
  return exit_success;
}

}  // namespace synod::cli
