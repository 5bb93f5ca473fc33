#include "orchestration/master/core/types.h"

#include <algorithm>

#include "orchestration/resources/role.h"
#include "platform/base/check.h"

namespace synod::master::core {

const char* to_string(OperationType type) {
  switch (type) {
    case OperationType::launch: return "LAUNCH";
    case OperationType::reserve: return "RESERVE";
    case OperationType::unreserve: return "UNRESERVE";
    case OperationType::create: return "CREATE";
    case OperationType::destroy: return "DESTROY";
    case OperationType::launch_group: return "LAUNCH_GROUP";
    case OperationType::grow_volume: return "GROW_VOLUME";
    case OperationType::shrink_volume: return "SHRINK_VOLUME";
    case OperationType::create_disk: return "CREATE_DISK";
    case OperationType::destroy_disk: return "DESTROY_DISK";
  }
  return "?";
}

std::string shown_name(const AgentInfo& info) {
  for (const auto& attribute : info.attributes) {
    const auto* text = std::get_if<std::string>(&attribute.value);
    if (attribute.name == "name" && text != nullptr) {
      return *text;
    }
  }
  return info.hostname;
}

std::vector<std::string> FrameworkInfo::roles() const {
  if (capabilities.multi_role) {
    return multi_roles;
  }
  return {role.value_or(std::string(resources::default_role))};
}

bool starts_apps(const FrameworkInfo& info) {
  if (info.name != "synod-services") {
    return false;
  }
  const std::vector<std::string> roles = info.roles();
  return std::ranges::contains(roles, "*");
}

}  // namespace synod::master::core
