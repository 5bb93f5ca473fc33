// `synod down`: everything that carries SYNOD_CLUSTER=<dir> in its environment ends.
#include "server/processes/down.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <functional>

#include "orchestration/containerizer/network.h"
#include "platform/base/text/duration.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/secrets_key.h"
#include "server/config/typed.h"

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
  return std::ranges::contains(file.processes, process.id, &ClusterProcess::process);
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
    (void)sent.has_value();  // gone already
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

// After Ctrl-C no wait of the session waits any more, until its lane has turned undisturbed.
void clear_interrupt(Session& session) {
  if (session.interrupted()) {
    session.lane().after(Duration(), [&session] { session.machine().stop(); });
    session.turn();
  }
}

// What all bridged containers share goes with the last one, and no agent is left to see to that.
void remove_container_rules(Session& session, int attempts) {
  ports::Processes& processes = session.machine().processes();
  ports::ProcessSpec spec;
  // The kernel removes an ended container's interface a moment later.
  spec.argv = {"/bin/sh", "-c",
               "for _ in $(seq " + std::to_string(attempts) + "); do (" +
                   containerizer::disconnect_script({}) +
                   "); nft list table ip synod || exit 0; sleep 0.1; done"};
  spec.env = {{"PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}};
  if (const auto child = processes.spawn(session.lane(), spec); child) {
    wait_until(session, task_patience, [&] { return !processes.alive((*child)->id()); });
  }
}

std::string variable_of(const RunningProcess& process, const char* name) {
  const auto found = process.env.find(name);
  return found == process.env.end() ? "" : found->second;
}

// It includes the grace period of its task.
Duration shutdown_grace_of(const RunningProcess& executor) {
  return text::parse_duration(variable_of(executor, "MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD"))
      .value_or(task_patience);
}

// Null while its task runs (docs/formats/task-end.md).
json::Value end_record_of(Session& session, const RunningProcess& executor) {
  constexpr std::size_t size_max = 1 << 20;
  const auto file =
      session.machine().disk().open_beneath(variable_of(executor, "MESOS_SANDBOX"), ".synod/end");
  return file ? json::parse((*file)->read_at(0, size_max).value_or("")).value_or({})
              : json::Value();
}

// Stops the tasks of built-in executors. Only its executor signals a task, and kills it after its
// grace period. With no agent to report to, an executor outlives its task.
class TaskStopper {
 public:
  TaskStopper(Session& session, const std::vector<RunningProcess>& all, const StopOrder& order)
      : session_(session), order_(order) {
    for (const RunningProcess& process : all) {
      if (is_subcommand(process, "executor") && end_record_of(session, process).is_null()) {
        const std::string own = variable_of(process, "SYNOD_EXECUTOR_ID");  // in a task group
        const std::string id = own.empty() ? variable_of(process, "MESOS_EXECUTOR_ID") : own;
        const auto app = order.apps.find(id);
        running_.push_back({process, id, app == order.apps.end() ? "" : app->second});
      }
    }
  }

  // Returns the tasks that were killed, or are still to be after Ctrl-C.
  std::set<std::string> run() {
    Instant notice_at = session_.lane().now() + task_patience;
    while (!running_.empty()) {
      signal_unneeded();
      if (!session_.wait(end_poll_interval)) {
        break;
      }
      std::erase_if(running_, [this](const Task& task) { return has_ended(task); });
      if (!running_.empty() && session_.lane().now() >= notice_at) {
        notice_at = Instant::max();
        stdio::println(stderr, " waiting for {} {} to stop; Ctrl-C kills {}", running_.size(),
                       running_.size() == 1 ? "task" : "tasks",
                       running_.size() == 1 ? "it" : "them");
      }
    }
    for (const Task& task : running_) {
      killed_.insert(task.id);
    }
    return killed_;
  }

 private:
  struct Task {
    RunningProcess executor;
    std::string id;
    std::string app;
    std::optional<Instant> deadline = std::nullopt;  // once it was told to stop
  };

  void signal_unneeded() {
    std::set<std::string> needed;
    for (const Task& task : running_) {
      if (const auto needs = order_.needs.find(task.app); needs != order_.needs.end()) {
        needed.insert(needs->second.begin(), needs->second.end());
      }
    }
    const auto is_needed = [&needed](const Task& task) { return needed.contains(task.app); };
    const bool is_cycle = std::ranges::all_of(running_, is_needed);
    for (Task& task : running_) {
      if (!task.deadline && (is_cycle || !is_needed(task))) {
        task.deadline = session_.lane().now() + shutdown_grace_of(task.executor) + task_patience;
        signal_all(session_, {task.executor}, SIGTERM);
      }
    }
  }

  bool has_ended(const Task& task) {
    const bool is_alive = session_.machine().processes().alive(task.executor.id);
    const json::Value end = end_record_of(session_, task.executor);
    const bool is_overdue =
        end.is_null() && task.deadline && session_.lane().now() > *task.deadline;
    if (is_overdue || end["exit_signal"].as_int() == SIGKILL) {
      killed_.insert(task.id);
    }
    return is_overdue || !is_alive || !end.is_null();
  }

  Session& session_;
  const StopOrder& order_;
  std::vector<Task> running_;
  std::set<std::string> killed_;
};

}  // namespace

bool end_tasks(Session& session, const FindProcesses& left, TaskCgroups cgroups,
               const StopOrder& order) {
  const auto before = left();
  cgroups.note(before);
  // The data plane stays until they have stopped: they may need each other until then.
  std::set<std::string> killed = TaskStopper(session, before, order).run();
  // What is left: the executors of frameworks, and what tasks have left running.
  auto outside_tasks = left();
  std::erase_if(outside_tasks, is_in_task);
  Duration patience = task_patience;
  std::set<std::string> custom_executors;
  for (const RunningProcess& process : outside_tasks) {
    if (is_subcommand(process, "shim")) {
      patience = std::max(patience, shutdown_grace_of(process));
      custom_executors.insert(variable_of(process, "MESOS_EXECUTOR_ID"));
    }
  }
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
  wait_until(session, patience, only_executors);
  wait_until(session, note_patience, [&] { return left().empty(); });
  const auto remaining = left();
  for (const RunningProcess& process : remaining) {
    if (const std::string id = variable_of(process, "MESOS_EXECUTOR_ID");
        custom_executors.contains(id)) {
      killed.insert(id);
    }
  }
  signal_all(session, remaining, SIGKILL);
  for (const std::string& id : killed) {
    stdio::println(stderr, " warning: {} did not stop in time and was killed", id);
  }
  clear_interrupt(session);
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
       file ? file->of_role("agent") : std::vector<const ClusterProcess*>()) {
    const std::string folder = folder_in_memory(directory + "/" + agent->id, ::geteuid() == 0);
    for (const char* part : {"", ".identities"}) {
      const Status gone =
          folder.empty() ? Status() : session.machine().disk().remove_tree(folder + part);
      (void)gone.has_value();  // in memory: it ends with the machine
    }
  }
}

// A dependency names an app or a group. Those of apps without tasks count too: the order is kept
// across a job that has completed.
StopOrder stop_order_of(const json::Value::Array& apps) {
  StopOrder order;
  std::map<std::string, const json::Value*> by_id;
  for (const json::Value& app : apps) {
    by_id.emplace(app["id"].as_string(), &app);
  }
  for (const auto& [id, app] : by_id) {
    for (const json::Value& task : (*app)["tasks"].items()) {
      order.apps.emplace(task["id"].as_string(), id);
    }
    std::set<std::string>& needs = order.needs[id];
    for (std::vector<const json::Value*> next{app}; !next.empty();) {
      const json::Value& dependent = *next.back();
      next.pop_back();
      for (const json::Value& other : dependent["dependencies"].items()) {
        const std::string name((other.is_string() ? other : other["id"]).as_string());
        for (auto it = by_id.lower_bound(name); it != by_id.end() && it->first.starts_with(name);
             ++it) {
          if ((it->first + "/").starts_with(name + "/") && it->first != id &&
              needs.insert(it->first).second) {
            next.push_back(it->second);
          }
        }
      }
    }
  }
  return order;
}

Result<StopOrder> ask_stop_order(Session& session, const std::string& directory) {
  TargetOptions options;
  options.directory = directory;
  SYNOD_TRY_ASSIGN(const Target target, find_target(session, options));
  http::Request request;
  request.method = "GET";
  request.target = "/v2/apps?embed=apps.tasks";
  SYNOD_TRY_ASSIGN(const http::Response answer, call_services(session, target, std::move(request)));
  if (answer.status != 200) {
    return Error{ErrorCode::refused, message_of(answer)};
  }
  SYNOD_TRY_ASSIGN(const json::Value listed,
                   json::parse(answer.body, {.size_bytes_max = SIZE_MAX, .values_max = SIZE_MAX}));
  return stop_order_of(listed["apps"].items());
}

}  // namespace

int take_down(Session& session, const std::string& directory) {
  clear_interrupt(session);  // Ctrl-C may be what asked for this
  const auto file = read_cluster_file(session.machine().disk(), directory);
  const auto before = leftovers(session, directory);
  if (before.empty()) {
    stdio::println(" nothing runs from {}", short_path(directory));
    return exit_success;
  }
  const auto servers = std::count_if(before.begin(), before.end(), [&](const auto& process) {
    return is_listed_server(process) || (file && is_listed(*file, process));
  });
  const auto tasks = std::count_if(before.begin(), before.end(), [](const RunningProcess& process) {
    return is_subcommand(process, "executor");
  });
  ports::Processes& processes = session.machine().processes();
  TaskCgroups cgroups;
  cgroups.note(before);
  StopOrder order;
  if (file && processes.alive(file->supervisor)) {
    if (tasks > 1 && !file->of_role("services").empty()) {
      auto asked = ask_stop_order(session, directory);
      if (!asked) {
        stdio::println(stderr,
                       " warning: all tasks stop at once, as their dependencies are unknown: {}",
                       asked.error().message);
      }
      order = std::move(asked).value_or({});
    }
    const ports::ProcessId supervisor = file->supervisor;
    const Status sent = processes.signal(supervisor, SIGTERM);
    if (sent) {
      wait_until(session, supervisor_patience, [&] { return !processes.alive(supervisor); });
    }
  }
  end_servers(session, directory);
  if (!end_tasks(
          session, [&] { return leftovers(session, directory); }, cgroups, order)) {
    const auto left = leftovers(session, directory);
    stdio::println(stderr, "synod down: {} processes of {} did not exit (first pid {})",
                   left.size(), directory,
                   left.empty() ? 0LL : static_cast<long long>(left.front().id.pid));
    return exit_failed;
  }
  forget_secrets(session, file, directory);
  stdio::println(" {} {} stopped, {} processes exited, nothing left behind (state kept in {})",
                 tasks, tasks == 1 ? "task" : "tasks", servers, short_path(directory));
  return exit_success;
}

}  // namespace synod::cli
