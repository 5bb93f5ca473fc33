#include "orchestration/services/marathon/network_names.h"

#include <map>

#include "platform/json/value.h"

namespace synod::services {
namespace {

std::string network_name_of(const core::App& app) {
  if (app.pod.empty() && app.named_network.empty()) {
    return "";
  }
  const json::Value said = json::parse(app.pod.empty() ? app.named_network : app.pod).value_or({});
  const auto& of_pod = said["networks"].items();
  return std::string((of_pod.empty() ? said : of_pod.front())["name"].as_string());
}

// "shop/" of "shop/a/web"; "" of an app at the top.
std::string namespace_prefix(const std::string& app) { return app.substr(0, app.find('/') + 1); }

}  // namespace

std::optional<std::string> second_network_name(const core::Core& core, const core::Deploy& change) {
  std::map<std::string, std::string> after;  // the name, by app
  std::map<std::string, std::string> added;  // one app with a new name, by namespace
  for (const core::App& app : change.apps) {
    const std::string& name = after[app.name] = network_name_of(app);
    const auto stored = core.apps().find(app.name);
    if (!name.empty() && (stored == core.apps().end() || !core::is_shown(stored->second) ||
                          network_name_of(stored->second.app) != name)) {
      added.emplace(namespace_prefix(app.name), app.name);
    }
  }
  if (added.empty()) {
    return std::nullopt;
  }
  for (const std::string& app : change.removed) {
    after.try_emplace(app);
  }
  for (const auto& [app, entry] : core.apps()) {
    if (core::is_shown(entry) && added.contains(namespace_prefix(app))) {
      after.try_emplace(app, network_name_of(entry.app));
    }
  }
  for (const auto& [app, name] : after) {
    const auto rival = added.find(namespace_prefix(app));
    if (rival != added.end() && !name.empty() && name != after.at(rival->second)) {
      return "/" + rival->second + " cannot have networks[].name " + after.at(rival->second) +
             ": its namespace uses the name " + name +
             ", and the two would not be isolated from each other. Use one name, or none; to "
             "isolate services, use the networks of a Compose project";
    }
  }
  return std::nullopt;
}

}  // namespace synod::services
