#include "orchestration/compose/deployed/roles.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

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

// The agents that its placement, its data or its other constraints tie it to; none: it is free.
std::vector<const Agent*> agents_tied_to(const Project& project, const Node& service,
                                         const ClusterFacts& facts, const Placement& placement) {
  const std::string& name = service.key;
  const auto is_tied_to = [&](const Agent& agent) {
    if (const std::optional<Pin> pin = placement.agent_of(name)) {
      return *pin == agent.pin;
    }
    const auto names_it = [&agent](const Node& rule) {
      const auto words = text::fields(rule.text, " \t=");
      return words.size() == 2 && words[0] == "node.hostname" && words[1] == agent.hostname;
    };
    const auto storage = facts.storage.find(name);
    const auto directory = facts.directories.find(name);
    return placement.colocated.contains(name) ||  // the scheduler may choose any for them all
           std::ranges::any_of(service["deploy"]["placement"]["constraints"].children, names_it) ||
           (storage != facts.storage.end() &&
            std::ranges::contains(std::views::values(storage->second.homes), agent.pin)) ||
           (directory != facts.directories.end() && directory->second == agent.pin.value &&
            !written_directory(project, service).empty());
  };
  std::vector<const Agent*> found;
  for (const Agent& agent : facts.agents) {
    if (is_tied_to(agent)) {
      found.push_back(&agent);
    }
  }
  return found;
}

// "" if the role can hold.
std::string wrong_with_role(bool is_manager, const std::vector<const Agent*>& tied,
                            const ClusterFacts& facts) {
  if (!std::ranges::contains(facts.agents, is_manager, &Agent::is_manager)) {
    return "no node has that role";
  }
  const auto other = std::ranges::find(tied, !is_manager, &Agent::is_manager);
  return other == tied.end() ? ""
                             : "the service's data, host or project would put it on " +
                                   (*other)->pin.value + ", which has the other role";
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

Status resolve_roles(const Project& project, const ClusterFacts& facts, Placement* placement) {
  std::set<std::string> hosts;
  for (const Agent& agent : facts.agents) {
    if (agent.is_manager) {
      hosts.insert(agent.hostname);
    }
  }
  for (const Node& service : project.model["services"].children) {
    const std::string& name = service.key;
    // Its data may be on a node whose role has changed since.
    if (const auto before = facts.managers.find(name);
        before != facts.managers.end() && has_local_data(project, service) &&
        !placement->agent_of(name) && !placement->colocated.contains(name)) {
      placement->managers.insert(*before);
      continue;
    }
    for (const Node& rule : service["deploy"]["placement"]["constraints"].children) {
      const std::optional<bool> wanted = wants_manager(rule.text);
      if (!wanted) {
        continue;
      }
      const std::vector<const Agent*> tied = agents_tied_to(project, service, facts, *placement);
      if (const std::string wrong = wrong_with_role(*wanted, tied, facts); !wrong.empty()) {
        return Error{ErrorCode::invalid_argument,
                     fmt::format("services.{}.deploy.placement.constraints: node.role == {} cannot "
                                 "hold: {}",
                                 name, *wanted ? "manager" : "worker", wrong)};
      }
      const bool is_fixed = placement->agent_of(name) || placement->colocated.contains(name);
      if (!is_fixed && !hosts.empty()) {
        placement->managers[name] = fmt::format("{}", fmt::join(hosts, ","));
      }
    }
  }
  return {};
}

}  // namespace synod::compose
