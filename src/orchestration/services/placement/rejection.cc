#include "orchestration/services/placement/rejection.h"

#include <algorithm>
#include <utility>

#include "orchestration/resources/features.h"
#include "orchestration/resources/text.h"

namespace synod::services::placement {
namespace {

std::pair<std::size_t, std::size_t> filters_passed(const RejectedNode& node) {
  const auto* lack = std::get_if<Insufficient>(&node.rejection);
  return {node.rejection.index(), lack == nullptr ? 0 : lack->passed};
}

bool is_in_mib(const std::string& resource) { return resource == "mem" || resource == "disk"; }

std::string amount_text(const std::string& resource, Milli milli) {
  return resources::milli_to_string(milli) + (is_in_mib(resource) ? " MiB" : "");
}

std::string resource_text(const std::string& resource) {
  return resource == "mem" ? "memory" : resource;
}

// The nodes that were rejected for one reason.
struct NodeGroup {
  Rejection rejection;  // of the node that came closest
  std::string closest;
  std::vector<std::string> names;
};

// One sentence about a group.
struct Sentence {
  const NodeGroup& group;
  bool is_every_agent = false;

  std::string names() const { return list_names(group.names); }
  bool is_one() const { return group.names.size() == 1; }
  std::string lacks(const std::string& what) const {
    return is_every_agent ? "no agent has " + what
                          : names() + (is_one() ? " does not have " : " do not have ") + what;
  }

  std::string operator()(const WrongAgent&) const { return "it must run on another agent"; }
  std::string operator()(const Unavailable& why) const {
    return names() + (is_one() ? " is " : " are ") +
           (why.availability == Availability::drained ? "drained or cordoned"
            : why.availability == Availability::full  ? "out of disk space"
                                                      : "not connected");
  }
  std::string operator()(const LostTaskMayRun&) const {
    return "its lost task may still run on " + names();
  }
  std::string operator()(const VolumesShared&) const {
    return "another instance uses its named volumes on " + names();
  }
  std::string operator()(const CannotReserve&) const {
    return "volumes cannot be reserved on " + names() + " yet";
  }
  std::string operator()(const VolumesNotOffered&) const {
    return "its volumes are not available on " + names();
  }
  std::string operator()(const ConstraintUnmet& why) const {
    const Constraint& rule = why.constraint;
    if (resources::is_missing_feature(rule.field)) {
      return names() + " " + resources::missing_feature_text(rule.field) + " (" + rule.value + ")";
    }
    return "its constraints (" + rule.field + " " + to_string(rule.op) +
           (rule.value.empty() ? "" : " " + rule.value) + ") exclude " + names();
  }
  std::string operator()(const Insufficient& why) const {
    const std::string needed = amount_text(why.resource, why.needed) +
                               (is_in_mib(why.resource) ? " of " : " ") +
                               resource_text(why.resource);
    const std::string available = amount_text(why.resource, why.available);
    return lacks(needed + " free") +
           (is_one() && !is_every_agent
                ? " (it has " + available + ")"
                : " (the most is " + available + ", on " + group.closest + ")");
  }
  std::string operator()(const NoMatchingDisk& why) const {
    return lacks(std::string(why.volume.type == DiskType::mount ? "a MOUNT" : "a PATH") +
                 " disk for the volume " + why.volume.path + " (" +
                 amount_text(disk_resource, why.volume.size_milli) + ")");
  }
  std::string operator()(const PortUnavailable& why) const {
    return lacks("port " + std::to_string(why.port) + " free");
  }
  std::string operator()(const TooFewPorts& why) const {
    return lacks(std::to_string(why.needed) + (why.needed == 1 ? " port free" : " ports free"));
  }
};

std::string summary_of(const Rejection& rejection) {
  if (const auto* lack = std::get_if<Insufficient>(&rejection)) {
    return "not enough " + (lack->resource == "cpus" ? "CPU" : resource_text(lack->resource));
  }
  if (const auto* port = std::get_if<PortUnavailable>(&rejection)) {
    return "no agent has port " + std::to_string(port->port) + " free";
  }
  if (const auto* unmet = std::get_if<ConstraintUnmet>(&rejection);
      unmet != nullptr && resources::is_missing_feature(unmet->constraint.field)) {
    return std::string("an agent ") + resources::missing_feature_text(unmet->constraint.field);
  }
  return std::holds_alternative<NoMatchingDisk>(rejection)    ? "not enough disk"
         : std::holds_alternative<TooFewPorts>(rejection)     ? "not enough free ports"
         : std::holds_alternative<ConstraintUnmet>(rejection) ? "placement constraints are not met"
         : std::holds_alternative<Unavailable>(rejection)     ? "agents are not available"
         : std::holds_alternative<VolumesShared>(rejection)   ? "its named volumes are in use"
         : std::holds_alternative<LostTaskMayRun>(rejection)  ? "its lost task may still run"
                                                              : "its volumes are not available";
}

bool is_same_reason(const Rejection& a, const Rejection& b) {
  if (a.index() != b.index()) {
    return false;
  }
  if (const auto* lack = std::get_if<Insufficient>(&a)) {
    return lack->resource == std::get<Insufficient>(b).resource;
  }
  if (const auto* rule = std::get_if<ConstraintUnmet>(&a)) {
    return rule->constraint == std::get<ConstraintUnmet>(b).constraint;
  }
  if (const auto* port = std::get_if<PortUnavailable>(&a)) {
    return port->port == std::get<PortUnavailable>(b).port;
  }
  if (const auto* disk = std::get_if<NoMatchingDisk>(&a)) {
    return disk->volume == std::get<NoMatchingDisk>(b).volume;
  }
  const auto* state = std::get_if<Unavailable>(&a);
  return state == nullptr || state->availability == std::get<Unavailable>(b).availability;
}

}  // namespace

bool is_lack_of_capacity(const Rejection& rejection) {
  return std::holds_alternative<Insufficient>(rejection) ||
         std::holds_alternative<NoMatchingDisk>(rejection) ||
         std::holds_alternative<TooFewPorts>(rejection);
}

std::string summarize(std::vector<RejectedNode> nodes) {
  std::ranges::stable_sort(nodes, {}, filters_passed);
  std::vector<std::string> told;
  std::string text;
  for (const RejectedNode& node : nodes) {
    if (std::string one = summary_of(node.rejection); !std::ranges::contains(told, one)) {
      text += (text.empty() ? "" : ", ") + one;
      told.push_back(std::move(one));
    }
  }
  return text;
}

std::string describe(std::vector<RejectedNode> nodes, Scope scope) {
  const std::size_t agents = scope == Scope::cluster ? nodes.size() : 0;
  std::erase_if(nodes, [](const RejectedNode& node) {
    return std::holds_alternative<WrongAgent>(node.rejection);
  });
  std::ranges::stable_sort(nodes, std::ranges::greater(), filters_passed);
  std::vector<NodeGroup> groups;
  for (const RejectedNode& node : nodes) {
    auto group = std::ranges::find_if(groups, [&](const NodeGroup& one) {
      return is_same_reason(one.rejection, node.rejection);
    });
    if (group == groups.end()) {
      group = groups.insert(group, {node.rejection, node.name, {}});
    }
    group->names.push_back(node.name);
    const auto* lack = std::get_if<Insufficient>(&node.rejection);
    if (lack != nullptr && lack->available > std::get<Insufficient>(group->rejection).available) {
      group->rejection = node.rejection;
      group->closest = node.name;
    }
  }
  std::string text;
  for (const NodeGroup& group : groups) {
    text += (text.empty() ? "" : "; ") +
            std::visit(Sentence{group, group.names.size() == agents}, group.rejection);
  }
  return text;
}

std::string list_names(const std::vector<std::string>& names) {
  constexpr std::size_t named_max = 3;
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), named_max); ++i) {
    text += (i == 0 ? "" : i + 1 == names.size() ? " and " : ", ") + names[i];
  }
  return names.size() <= named_max
             ? text
             : text + " and " + std::to_string(names.size() - named_max) + " more";
}

}  // namespace synod::services::placement
