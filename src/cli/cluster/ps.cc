// `synod ps`: tasks, as the app scheduler and the leading master report them.
#include <fmt/format.h>

#include <cstdio>
#include <map>
#include <set>
#include <utility>

#include "cli/client/end_task.h"
#include "cli/client/named.h"
#include "cli/cluster/ps.h"
#include "platform/base/text/strings.h"
#include "platform/http/printable.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/port_ranges.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

using Json = json::Value;

// For a column: "12s", "4min".
std::string short_span(std::int64_t millis) {
  std::string text = age_in_words(millis);
  std::erase(text, ' ');
  return text;
}

std::string percent(double part, double whole) {
  return fmt::format("{:.0f}% of {}", part > 0 ? part * 100 : 0.0, number_in_words(whole));
}

std::string ports_of(const Json& task) {
  std::string text;
  const Json::Array& all = task["ports"].items();
  const auto follows = [](const Json& a, const Json& b) { return a.as_int() + 1 == b.as_int(); };
  for (const PortRun& run : port_runs(all, follows)) {
    text += (text.empty() ? "" : ",") + run.from(all[run.first].as_int());
  }
  return text.empty() ? "-" : text;
}

std::string health_of(const Json& instance) {
  if (instance["crash_loop"].as_bool()) {
    return "crash-loop";
  }
  if (instance["primary"].as_bool() && instance["state"].as_string() == "healthy") {
    return "primary";
  }
  const std::string_view state = instance["health_state"].as_string();
  return std::string(state.empty() || state == "none" ? "-" : state);
}

std::vector<std::string> row_of(const Json& instance, const Json& app, const ClusterView& view) {
  const Json& task = task_of(view, instance["task_id"].as_string());
  const std::string progress = progress_of(task);
  const std::string probe = http::printable(instance["probe"].as_string());
  const std::string last = !progress.empty() ? progress
                           : !probe.empty()  ? probe
                                             : std::string(instance["last"].as_string());
  const auto dash = [](const std::string& text) { return text.empty() ? "-" : text; };
  return {
      std::string(instance["name"].as_string()),
      phase_of(instance, task),
      dash(std::string(instance["agent"].as_string())),
      percent(task["used"]["cpus"].as_double(), app["cpus"].as_double()),
      fmt::format("{:.0f}/{:.0f} MiB", task["used"]["mem"].as_double(), app["mem"].as_double()),
      ports_of(instance),
      std::to_string(instance["restarts"].as_int()),
      short_span(instance["age_ms"].as_int()),
      std::to_string(instance["version"].as_int()) + (instance["old"].as_bool() ? " (old)" : ""),
      health_of(instance),
      dash(last)};
}

// Whatever else runs: tasks of other frameworks, and those of ours that no app wants (any more).
// `listed`: ids of the tasks that have a row.
void add_others(const ClusterView& view, const std::set<std::string>& listed,
                std::vector<std::vector<std::string>>& rows) {
  for (const Json& task : view.json["tasks"].items()) {
    const std::string id(task["id"].as_string());
    if (!is_live(task) || listed.contains(id)) {
      continue;
    }
    const std::int64_t started = task["started_at_ms"].as_int();
    const std::int64_t age = started == 0 ? 0 : view.json["now_at_ms"].as_int() - started;
    const std::string state =
        text::to_lower(task["state"].as_string().substr(std::string_view("TASK_").size()));
    const std::string name(task["name"].as_string());
    const std::string progress = progress_of(task);
    rows.push_back(
        {name, state, std::string(task["agent"].as_string()),
         percent(task["used"]["cpus"].as_double(), task["cpus"].as_double()),
         fmt::format("{:.0f}/{:.0f} MiB", task["used"]["mem"].as_double(), task["mem"].as_double()),
         ports_of(task), "-", short_span(age), "-", "-",
         "of " + std::string(task["framework"].as_string()) + (name == id ? "" : ", id " + id) +
             (progress.empty() ? "" : ": " + progress)});
  }
}

std::vector<std::vector<std::string>> task_rows(const Json& apps, const ClusterView& view) {
  std::vector<std::vector<std::string>> rows = {{"TASK", "STATE", "AGENT", "CPU", "MEM", "PORTS",
                                                 "RESTARTS", "AGE", "VERSION", "HEALTH", "LAST"}};
  std::set<std::string> listed;
  for (const Json& app : apps.items()) {
    for (const Json& instance : app["tasks"].items()) {
      listed.emplace(instance["task_id"].as_string());
      rows.push_back(row_of(instance, app, view));
    }
    if (app["instances"].as_int() == 0 && app["tasks"].items().empty()) {
      const std::string name(app["name"].as_string());
      const bool is_global = app["global"].as_bool();
      rows.push_back({name, "stopped", "-", "-", "-", "-", "-", "-",
                      std::to_string(app["version"].as_int()), "-",
                      is_global ? std::string(app["status"]["message"].as_string())
                                : as_typed("synod start " + name)});
    }
  }
  add_others(view, listed, rows);
  return rows;
}

// Those that are named, or are in a namespace that is. not_found for a name that selects nothing.
Result<Json> selected_apps(const Json& apps, const std::vector<std::string>& names) {
  std::set<std::string> unused(names.begin(), names.end());
  Json selected = Json::array();
  for (const Json& app : apps.items()) {
    const std::string path = std::string(app["name"].as_string()) + "/";
    bool named = false;
    for (const std::string& name : names) {
      if (plain_name(name).empty() || path.starts_with(plain_name(name) + "/")) {
        named = true;
        unused.erase(name);
      }
    }
    if (named) {
      selected.push(app);
    }
  }
  if (!unused.empty()) {
    return Error{ErrorCode::not_found, "there is no app \"" + *unused.begin() + "\""};
  }
  return selected;
}

Json tasks_of_apps(const Json& apps, const ClusterView& view) {
  Json tasks = Json::array();
  for (const Json& app : apps.items()) {
    for (const Json& instance : app["tasks"].items()) {
      if (const Json& task = task_of(view, instance["task_id"].as_string()); !task.is_null()) {
        tasks.push(task);
      }
    }
  }
  return tasks;
}

struct TaskListing {
  ClusterView view;
  Json apps;
  Status scheduler;

  Json to_json() const { return Json::object({{"tasks", view.json["tasks"]}, {"apps", apps}}); }
};

Result<TaskListing> list_tasks(Session& session, const Target& target,
                               const std::vector<std::string>& names) {
  SYNOD_TRY_ASSIGN(ClusterView view, read_cluster_view(session, target));
  const auto services = ask_services(session, target, "");
  Json apps = services ? (*services)["apps"] : Json();
  if (!names.empty()) {
    auto selected = services ? selected_apps(apps, names) : services;
    if (!selected) {
      return with_nearest(session, target, names.front(), selected.error());
    }
    apps = std::move(*selected);
    view.json.set("tasks", tasks_of_apps(apps, view));
  }
  return TaskListing{std::move(view), std::move(apps),
                     services ? Status() : Status(services.error())};
}

// The lines of the rows that are not among `known`, which it replaces, and of the tasks that are
// gone.
std::string changed_task_lines(std::vector<std::vector<std::string>> rows,
                               std::map<std::string, std::set<std::string>>& known) {
  auto before = std::exchange(known, {});
  const std::string all = table(rows);
  const auto lines = text::split(all, '\n');
  std::string changed;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    std::string state;
    for (std::size_t column = 0; column < rows[i].size(); ++column) {
      const std::string& head = rows.front()[column];
      state += head == "CPU" || head == "MEM" || head == "AGE" ? "" : rows[i][column] + " ";
    }
    if (!before[rows[i].front()].contains(state)) {
      changed.append(lines[i]).append("\n");
    }
    known[rows[i].front()].insert(state);
  }
  for (const auto& [name, states] : before) {
    changed += known.contains(name) ? "" : table({{name, "gone"}});
  }
  return changed;
}

int watch_tasks(Session& session, const Target& target, const std::vector<std::string>& names,
                bool as_json, TaskListing listed) {
  std::map<std::string, std::set<std::string>> known;
  while (true) {
    if (const std::string lines = changed_task_lines(task_rows(listed.apps, listed.view), known);
        !lines.empty()) {
      stdio::print("{}", as_json ? json::to_string(listed.to_json()) + "\n" : lines);
    }
    if (std::fflush(stdout) != 0 || !session.wait(Duration::seconds(1))) {
      return exit_success;
    }
    auto next = list_tasks(session, target, names);
    const Status read = next ? next->scheduler : Status(next.error());
    if (next && (read || !listed.scheduler)) {
      listed = *std::move(next);
    } else if (read.error().code == ErrorCode::permission_denied ||
               read.error().code == ErrorCode::not_found) {
      return fail("ps", read.error());
    } else if (!session.interrupted()) {
      stdio::println(stderr, "synod ps: {}; retrying", read.error().message);
    }
  }
}

}  // namespace

std::string phase_of(const Json& instance, const Json& task) {
  const std::string_view phase = instance["phase"].as_string();
  const std::string_view state = task["state"].as_string();
  const bool exited = state == "TASK_FAILED" || state == "TASK_FINISHED" || state == "TASK_KILLED";
  return std::string(phase == "running" && exited ? "exited" : phase);
}

int ps_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::vector<std::string> names;
  bool watches = false;
  Flags flags("ps");
  add_target_flags(flags, &options);
  flags.toggle("watch,-w", &watches, "keep printing the tasks that change");
  flags.rest("APP", &names, "only the tasks of these apps or namespaces");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  Session session;
  session.display_as(options.output);
  const auto target = find_target_of(session, options, names);
  if (!target) {
    return fail("ps", target.error());
  }
  auto listed = list_tasks(session, *target, names);
  if (!listed) {
    return fail("ps", listed.error());
  }
  if (watches) {
    return watch_tasks(session, *target, names, options.output == "json", *std::move(listed));
  }
  if (options.output == "json") {
    stdio::println("{}", json::to_pretty_string(listed->to_json()));
    return exit_success;
  }
  stdio::print("{}", table(task_rows(listed->apps, listed->view)));
  if (!listed->scheduler) {
    stdio::println(stderr, "synod ps: the app scheduler does not respond: {}",
                   listed->scheduler.error().message);
  }
  return exit_success;
}

}  // namespace synod::cli
