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
  std::set<std::string> deployed;  // the ids of their networks
  for (const json::Value& app : request.deploy) {
    deployed.merge(networks.ids_of(app["id"].as_string().substr(1)));
  }
  Names warnings;
  for (const auto& [app, own] : labels) {
    std::map<std::string, Names> meant;  // groups, by the network's name
    Names concerned;
    for (const auto& [key, network] : networks.of(app)) {
      meant[network.name].merge(Names(owners[network.id]));
      if (deployed.contains(network.id)) {
        concerned.insert(network.name);
      }
    }
    for (const std::string& name : concerned) {
      if (meant[name].size() > 1) {
        warnings.insert(
            fmt::format("the network {} leads /{} to the projects in {}; give it a --group beside "
                        "the one that is meant",
                        name, app.substr(0, app.rfind('/')), fmt::join(meant[name], " and ")));
      }
    }
  }
  return {warnings.begin(), warnings.end()};
}

}  // namespace synod::projects
