#include "orchestration/controllers/projects/core/networks.h"

#include <fmt/format.h>

#include "network/names/core/networks.h"

namespace synod::projects {

std::vector<std::string> ambiguous_networks(const Request& request,
                                            const json::Value::Array& apps) {
  std::map<std::string, names::core::Labels> labels;
  std::map<std::string, const names::core::Labels*> by_app;
  for (const json::Value::Array* list : {&apps, &request.deploy}) {
    for (const json::Value& app : *list) {
      const std::string name(app["id"].as_string().substr(1));
      by_app[name] = &(labels[name] = {});
      for (const auto& [label, value] : app["labels"].members()) {
        labels[name][label] = value.as_string();
      }
    }
  }
  const names::core::Networks networks(by_app);
  std::map<std::string, Names> owners;  // groups, by the network's id
  for (auto& [app, own] : labels) {
    for (const auto& [key, network] : networks.of(app)) {
      if (network.name == own["compose.project"] + "_" + key) {
        owners[network.id].insert("/" + app.substr(0, app.rfind('/')));
      }
    }
  }
  Names warnings;
  for (const json::Value& app : request.deploy) {
    for (const auto& [key, network] : networks.of(app["id"].as_string().substr(1))) {
      if (owners[network.id].size() > 1) {
        warnings.insert(
            fmt::format("the network {} joins the projects in {}; give its other users a --group "
                        "beside the one that is meant",
                        network.name, fmt::join(owners[network.id], " and ")));
      }
    }
  }
  return {warnings.begin(), warnings.end()};
}

}  // namespace synod::projects
