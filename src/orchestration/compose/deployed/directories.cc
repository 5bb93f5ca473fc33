#include "orchestration/compose/deployed/directories.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"
#include "orchestration/compose/translate.h"
#include "platform/base/text/data_paths.h"
#include "platform/base/text/strings.h"

namespace synod::compose {
namespace {

const Agent* agent_called(const ClusterFacts& facts, const std::string& name) {
  const auto found =
      std::ranges::find(facts.agents, name, [](const Agent& one) { return one.pin.value; });
  return found == facts.agents.end() ? nullptr : &*found;
}

bool is_one_off(const Node& service) { return !service["labels"][oneoff_label].is_null(); }

// "" if the service has not run yet.
std::string node_of_directories(const Project& project, const Node& service, bool is_stack,
                                const ClusterFacts& facts) {
  const std::string& key = service.key;
  const auto own =
      facts.directories.find(is_one_off(service) ? key.substr(0, key.rfind("-run-")) : key);
  if (own != facts.directories.end()) {
    return own->second;
  }
  // A project has one machine, whatever its services are called now.
  const bool is_renamed = std::ranges::none_of(facts.directories, [&](const auto& one) {
    return project.model["services"].find(one.first) != nullptr;
  });
  return !is_stack && is_renamed && !facts.directories.empty() ? facts.directories.begin()->second
                                                               : "";
}

bool excludes_by_name(const Node& service, const Agent& agent) {
  const auto excludes = [&agent](const Node& node) {
    const std::string_view rule = node.text;
    const std::size_t at = std::min(rule.find("=="), rule.find("!="));
    return at != std::string_view::npos && text::trim(rule.substr(0, at)) == "node.hostname" &&
           (text::trim(rule.substr(at + 2)) == agent.hostname) != (rule[at] == '=');
  };
  return std::ranges::any_of(service["deploy"]["placement"]["constraints"].children, excludes);
}

// False if the service would start on another machine.
bool stays_on(const Agent* home, const Node& service, const ClusterFacts& facts,
              Placement* placement) {
  if (const auto chosen = placement->agent_of(service.key)) {
    const Agent* agent = agent_called(facts, chosen->value);
    return home != nullptr && agent != nullptr && agent->machine == home->machine;
  }
  const auto deployed = facts.deployed.find(service.key);
  const bool is_new = deployed == facts.deployed.end();
  const bool is_with_scheduler = !is_new && !deployed->second;
  if (is_global(service) || replicas_of(service) > 1) {
    return true;
  }
  if (home == nullptr || excludes_by_name(service, *home)) {
    return home == nullptr && is_with_scheduler;
  }
  if (is_new && !is_one_off(service)) {
    placement->first_homes[service.key] = *home;
  } else if (!is_with_scheduler) {
    placement->pins[service.key] = home->pin;
  }
  return true;
}

// An agent that is away lists no volumes, so only the deployed app tells of them.
void note_absent_volumes(const Project& project, const Node& service, const ClusterFacts& facts,
                         Placement* placement) {
  const auto storage = facts.storage.find(service.key);
  const auto deployed = facts.deployed.find(service.key);
  if (storage == facts.storage.end() || deployed == facts.deployed.end()) {
    return;
  }
  const auto& homes = storage->second.homes;
  const Agent* before = agent_called(
      facts, deployed->second.value_or(homes.empty() ? Pin() : homes.begin()->second).value);
  const Agent* after = agent_called(facts, placement->agent_of(service.key).value_or(Pin()).value);
  if (before == nullptr || after == nullptr || before == after || before->is_active) {
    return;
  }
  for (const Node& mount : mounts_of(project, service)) {
    const std::string& volume = mount["source"].text;
    if (storage->second.mounted.contains(volume) && !after->volumes.contains(volume)) {
      placement->left_behind[service.key] =
          fmt::format("{} has its volume {} on {}", service.key, volume, before->pin.value);
    }
  }
}

}  // namespace

std::string written_directory(const Project& project, const Node& service) {
  const char* shared = text::shared_paths_label;
  if (text::may_leave_paths(
          either(service["deploy"]["labels"][shared], service["labels"][shared]).text)) {
    return "";
  }
  for (const Node& mount : mounts_of(project, service)) {
    if (mount["type"].text == "bind" && !is_true(mount["read_only"]) && !is_docker_socket(mount) &&
        text::may_hold_data(mount["source"].text)) {
      return mount["source"].text;
    }
  }
  return "";
}

bool writes_to_directories(const json::Value& app) {
  const auto is_written = [](const json::Value& volume) {
    return volume["mode"].as_string() != "RO" &&
           text::may_hold_data(volume["hostPath"].as_string());
  };
  return app["labels"][oneoff_label].is_null() &&
         !text::may_leave_paths(app["labels"][text::shared_paths_label].as_string()) &&
         std::ranges::any_of(app["container"]["volumes"].items(), is_written);
}

void follow_directories(const Project& project, bool is_stack, const ClusterFacts& facts,
                        Placement* placement) {
  std::vector<std::string> tied;
  for (const Node& service : project.model["services"].children) {
    note_absent_volumes(project, service, facts, placement);
    const std::string path = written_directory(project, service);
    if (path.empty()) {
      continue;
    }
    const std::string node = node_of_directories(project, service, is_stack, facts);
    if (!node.empty() && !stays_on(agent_called(facts, node), service, facts, placement)) {
      placement->left_behind[service.key] =
          fmt::format("{} has the data of its bind mounts on {}", service.key, node);
    }
    if (!placement->pins.contains(service.key) && !is_global(service) && !is_one_off(service) &&
        replicas_of(service) <= 1) {
      tied.push_back(service.key);
    }
  }
  if (!tied.empty()) {
    placement->explanation += fmt::format("; tied to their host paths, unless labeled {}=true: {}",
                                          text::shared_paths_label, fmt::join(tied, ", "));
  }
}

}  // namespace synod::compose
