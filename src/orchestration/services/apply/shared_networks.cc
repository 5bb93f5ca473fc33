#include "orchestration/services/apply/shared_networks.h"

#include <algorithm>

#include "network/names/core/networks.h"

namespace synod::services {

std::optional<std::string> why_not_these_networks(const access::Pass& pass, const core::Core& core,
                                                  const core::Deploy& change) {
  using names::core::group_of;
  const auto has_networks = [](const core::App& app) {
    return app.labels.contains(names::core::local_names_label);
  };
  if (std::ranges::none_of(change.apps, has_networks) ||
      pass.may_everywhere(access::Right::change)) {
    return std::nullopt;
  }
  std::map<std::string, const names::core::Labels*> apps;
  for (const auto& [name, entry] : core.apps()) {
    if (has_networks(entry.app)) {
      apps[name] = &entry.app.labels;
    }
  }
  const names::core::Networks before(apps, names::core::Networks::Sharing::widest);
  for (const core::App& app : change.apps) {
    apps[app.name] = &app.labels;
  }
  const names::core::Networks after(apps, names::core::Networks::Sharing::widest);
  std::set<std::string> checked;
  for (const core::App& app : change.apps) {
    const std::string group(group_of(app.name));
    for (const auto& [key, network] : after.of(app.name)) {
      const auto earlier = before.members().find(network.id);
      const auto is_own = [&group](const std::string& other) { return group_of(other) == group; };
      const auto may_change = [&pass](const std::string& other) {
        return pass.may(access::Right::change, "/" + other);
      };
      if (checked.insert(group + network.id).second &&
          (earlier == before.members().end() || std::ranges::none_of(earlier->second, is_own)) &&
          !std::ranges::all_of(after.members().at(network.id), may_change)) {
        return "The network " + network.name + " has apps that " + to_string(pass.who()) +
               " may not change. Choose another name, or let somebody who may deploy this once";
      }
    }
  }
  return std::nullopt;
}

}  // namespace synod::services
