// `synod nodes`: the agents, as the leading master reports them.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>

#include "cli/client/cluster_view.h"
#include "cli/client/end_task.h"
#include "cli/config/commands.h"
#include "cli/config/flags.h"

namespace synod::cli {
namespace {

// Reserved resources are not free for other apps, even while no task uses them.
std::string node_note(const json::Value& agent) {
  std::vector<std::string> parts = {std::string(agent["note"].as_string()),
                                    std::string(agent["warning"].as_string())};
  const double cpus = agent["reserved"]["cpus"].as_double();
  const double mem = agent["reserved"]["mem"].as_double();
  const double disk = agent["reserved"]["disk"].as_double();
  if (cpus > 0 || mem > 0 || disk > 0) {
    parts.push_back(fmt::format("reserved: {} CPUs, {:.0f} MiB memory, {:.0f} MiB disk",
                                number_in_words(cpus), mem, disk));
  }
  std::erase(parts, "");
  return fmt::format("{}", fmt::join(parts, "; "));
}

std::vector<std::string> node_row(const json::Value& agent, const ClusterView& view) {
  const auto& tasks = view.json["tasks"].items();
  const auto count = std::count_if(tasks.begin(), tasks.end(), [&agent](const json::Value& task) {
    return is_live(task) && task["agent_id"].as_string() == agent["id"].as_string();
  });
  const json::Value& allocated = agent["allocated"];
  const json::Value& total = agent["total"];
  return {std::string(agent["name"].as_string()),
          std::string(agent["state"].as_string()),
          std::string(agent["address"].as_string()),
          std::to_string(count),
          number_in_words(allocated["cpus"].as_double()) + "/" +
              number_in_words(total["cpus"].as_double()),
          fmt::format("{:.0f}/{:.0f} MiB", allocated["mem"].as_double(), total["mem"].as_double()),
          node_note(agent)};
}

}  // namespace

int nodes_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::vector<std::string> words;
  Flags flags("nodes");
  add_target_flags(flags, &options);
  flags.rest("VERB", &words, "");
  flags.footer("CPUS and MEM are allocated/total. `synod status` lists the other servers.");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  Session session;
  session.display_as(options.output);
  const auto target = find_target(session, options);
  if (!target.ok()) {
    return fail("nodes", target.error());
  }
  const auto view = read_cluster_view(session, *target);
  if (!view.ok()) {
    return fail("nodes", view.error());
  }
  if (options.output == "json") {
    const json::Value nodes = json::Value::object({{"agents", view->json["agents"]}});
    std::printf("%s\n", json::to_pretty_string(nodes).c_str());
    return exit_success;
  }
  std::vector<std::vector<std::string>> rows = {
      {"NAME", "STATE", "ADDRESS", "TASKS", "CPUS", "MEM", "NOTE"}};
  for (const json::Value& agent : view->json["agents"].items()) {
    rows.push_back(node_row(agent, *view));
  }
  std::sort(rows.begin() + 1, rows.end());
  std::fputs(table(rows).c_str(), stdout);
  return exit_success;
}

}  // namespace synod::cli
