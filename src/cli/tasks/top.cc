// `synod top`: what tasks use, again and again on a terminal; or the processes of one task.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "cli/client/end_task.h"
#include "cli/client/named.h"
#include "cli/client/task_agent.h"
#include "platform/machine/console.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

using Json = json::Value;
using Rows = std::vector<std::vector<std::string>>;

constexpr Duration refresh_interval = Duration::seconds(2);
constexpr char clear_screen[] = "\x1b[H\x1b[J";

std::string mebibytes(double used, double given) {
  return fmt::format("{:.0f} of {:.0f} MiB", used, given);
}

// The busiest first.
Rows usage_rows(const ClusterView& view) {
  std::vector<const Json*> tasks;
  for (const Json& task : view.json["tasks"].items()) {
    if (is_live(task)) {
      tasks.push_back(&task);
    }
  }
  std::stable_sort(tasks.begin(), tasks.end(), [](const Json* a, const Json* b) {
    return (*a)["used"]["cpus"].as_double() > (*b)["used"]["cpus"].as_double();
  });
  Rows rows = {{"TASK", "AGENT", "CPUS", "MEM", "PID", "FRAMEWORK"}};
  for (const Json* task : tasks) {
    const Json& one = *task;
    rows.push_back({std::string(one["name"].as_string()), std::string(one["agent"].as_string()),
                    fmt::format("{:.2f} of {}", one["used"]["cpus"].as_double(),
                                number_in_words(one["cpus"].as_double())),
                    mebibytes(one["used"]["mem"].as_double(), one["mem"].as_double()),
                    std::to_string(one["pid"].as_int()),
                    std::string(one["framework"].as_string())});
  }
  for (const Json& agent : view.json["agents"].items()) {
    if (agent["state"].as_string() == "active") {
      rows.push_back(
          {"all of " + std::string(agent["name"].as_string()), "",
           fmt::format("{:.2f} of {}", agent["used"]["cpus"].as_double(),
                       number_in_words(agent["total"]["cpus"].as_double())),
           mebibytes(agent["used"]["mem"].as_double(), agent["total"]["mem"].as_double()), "", ""});
    }
  }
  return rows;
}

Rows process_rows(const Json& processes) {
  Rows rows = {{"PID", "CPU TIME", "MEM", "COMMAND"}};
  for (const Json& process : processes.items()) {
    rows.push_back(
        {std::to_string(process["pid"].as_int()),
         fmt::format("{:.2f} s", static_cast<double>(process["cpu_ms"].as_int()) / 1000),
         fmt::format("{:.1f} MiB", static_cast<double>(process["mem_bytes"].as_int()) / (1 << 20)),
         std::string(process["command"].as_string())});
  }
  return rows;
}

// One look: what to print.
class Looker {
 public:
  Looker(Session& session, const Target& target, bool as_json)
      : session_(session), target_(target), as_json_(as_json) {}

  Status choose(const std::string& name) {
    SYNOD_TRY_ASSIGN(const Json task, find_task(session_, target_, name, Living::only));
    SYNOD_TRY_ASSIGN(TaskAgent agent, TaskAgent::reach(session_, target_, task));
    agent_ = std::move(agent);
    return {};
  }

  Result<std::string> look() const {
    if (!agent_) {
      SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session_, target_));
      return as_json_ ? json::to_pretty_string(view.json["tasks"]) + "\n" : table(usage_rows(view));
    }
    SYNOD_TRY_ASSIGN(const std::string container, agent_->container());
    SYNOD_TRY_ASSIGN(const Json processes,
                     agent_->get("/synod/v1/processes?container=" + container));
    return as_json_ ? json::to_pretty_string(processes) + "\n" : table(process_rows(processes));
  }

 private:
  Session& session_;
  const Target& target_;
  const bool as_json_;
  std::optional<TaskAgent> agent_;  // of the one task
};

}  // namespace

int top_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::vector<std::string> names;
  bool once = false;
  Flags flags("top");
  add_target_flags(flags, &options);
  flags.toggle("once,-1", &once, "print once and exit, as when the output is not a terminal");
  flags.rest("TASK", &names, "web.1, a task ID or a prefix of one");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (names.size() > 1) {
    return fail("top", Error{ErrorCode::invalid_argument, "one task at a time"}, "synod top");
  }
  Session session;
  session.display_as(options.output);
  const auto target = find_target_of(session, options, names);
  if (!target) {
    return fail("top", target.error());
  }
  const bool as_json = options.output == "json";
  Looker looker(session, *target, as_json);
  if (const Status chosen = names.empty() ? Status() : looker.choose(names.front()); !chosen) {
    return fail("top", chosen.error(), "synod ps");
  }
  const bool again = !once && !as_json && machine::Console::is_terminal(STDOUT_FILENO);
  do {
    const auto text = looker.look();
    if (!text) {
      return fail("top", text.error());
    }
    print_verbatim(stdout, again ? clear_screen : "");
    stdio::print("{}", *text);
    std::fflush(stdout);
  } while (again && session.wait(refresh_interval));
  return exit_success;
}

}  // namespace synod::cli
