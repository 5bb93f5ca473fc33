#include "orchestration/compose/deployed/roles.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/compose/deployed/directories.h"
#include "orchestration/compose/service.h"
#include "platform/base/text/strings.h"

namespace synod::compose {
namespace {

bool has_local_data(const Project& project, const Node& service) {
  const auto is_volume = [](const Node& mount) { return mount["type"].text == "volume"; };
  return std::ranges::any_of(mounts_of(project, service), is_volume) ||
         !written_directory(project, service).empty();
}

bool names_its_host(const Node& service) {
  const auto names_it = [](const Node& rule) {
    return rule.text.contains("node.hostname") && rule.text.contains("==");
  };
  return std::ranges::any_of(service["deploy"]["placement"]["constraints"].children, names_it);
}

}  // namespace

std::optional<bool> wants_manager(std::string_view rule) {
  const std::size_t at = std::min(rule.find("=="), rule.find("!="));
  if (at == std::string_view::npos || text::trim(rule.substr(0, at)) != "node.role") {
    return std::nullopt;
  }
  const std::string role = text::to_lower(std::string(text::trim(rule.substr(at + 2))));
  if (role != "manager" && role != "worker") {
    return std::nullopt;
  }
  return (role == "manager") == (rule[at] == '=');
}

void resolve_roles(const Project& project, const ClusterFacts& facts, Placement* placement) {
  std::set<std::string> hosts;
  for (const Agent& agent : facts.agents) {
    if (agent.is_manager) {
      hosts.insert(agent.hostname);
    }
  }
  const auto can_hold = [&facts](const Node& rule) {
    const std::optional<bool> wanted = wants_manager(rule.text);
    return wanted && std::ranges::contains(facts.agents, *wanted, &Agent::is_manager);
  };
  for (const Node& service : project.model["services"].children) {
    const std::string& name = service.key;
    const auto& rules = service["deploy"]["placement"]["constraints"].children;
    if (placement->agent_of(name) || placement->colocated.contains(name) ||
        names_its_host(service)) {
      continue;
    }
    const auto before = facts.managers.find(name);
    const bool had_role = before != facts.managers.end();
    // Where the role was ignored, the other constraints may allow only nodes without it.
    const bool is_settled = facts.deployed.contains(name) &&
                            (has_local_data(project, service) || (!had_role && rules.size() > 1));
    if (is_settled && had_role) {
      placement->managers.insert(*before);
    } else if (!is_settled && !hosts.empty() && std::ranges::any_of(rules, can_hold)) {
      placement->managers[name] = fmt::format("{}", fmt::join(hosts, ","));
    }
  }
}

}  // namespace synod::compose
