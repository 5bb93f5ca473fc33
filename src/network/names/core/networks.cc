#include "network/names/core/networks.h"

#include <algorithm>

#include "network/names/core/network_scopes.h"
#include "platform/base/text/strings.h"

namespace synod::names::core {
namespace {

std::string_view label_in(const Labels& labels, const char* name) {
  const auto found = labels.find(name);
  return found == labels.end() ? std::string_view() : found->second;
}

std::map<std::string, const Labels*> labels_by_app(const Table& table) {
  std::map<std::string, const Labels*> apps;
  for (const auto& [name, row] : table.rows()) {
    if (row.app.labels.contains(local_names_label)) {
      apps.emplace_hint(apps.end(), name, &row.app.labels);
    }
  }
  return apps;
}

// The groups that have a network of one name.
struct NetworkUsers {
  std::set<std::string_view> owners;  // it is their project's
  std::set<std::string_view> guests;  // they name it
};

// Those that have the most groups in common with it. If its scope has none, the scope stands in.
std::vector<std::string_view> nearest_owners(const NetworkUsers& users, std::string_view group,
                                             std::string_view scope) {
  if (users.owners.contains(group)) {
    return {group};
  }
  std::vector<std::string_view> nearest;
  for (;; group = group_of(group.substr(0, group.size() - 1))) {
    for (auto owner = users.owners.lower_bound(group);
         owner != users.owners.end() && owner->starts_with(group); ++owner) {
      nearest.push_back(*owner);
    }
    if (!nearest.empty() || group.empty()) {
      return nearest;
    }
    if (group == scope) {
      return {scope};
    }
  }
}

}  // namespace

std::vector<LocalName> local_names_of(const Labels& labels) {
  std::vector<LocalName> names;
  for (const std::string_view entry : text::fields(label_in(labels, local_names_label), ", ")) {
    const std::size_t colon = entry.find(':');
    names.push_back(colon == std::string_view::npos
                        ? LocalName{"default", entry}
                        : LocalName{entry.substr(0, colon), entry.substr(colon + 1)});
  }
  return names;
}

std::string_view group_of(std::string_view app) { return app.substr(0, app.rfind('/') + 1); }

bool is_isolated(const Labels& labels) {
  return label_in(labels, "discovery.isolated") == "true" ||
         (labels.contains("compose.project") && labels.contains(local_names_label));
}

Networks::Networks(const Table& table) : Networks(labels_by_app(table)) {}

Networks::Networks(const std::map<std::string, const Labels*>& apps, Sharing sharing) {
  std::map<std::string, NetworkUsers> users;
  for (const auto& [app, labels] : apps) {
    if (group_of(app).empty()) {
      continue;
    }
    OfApp& own = by_app_[app];
    const std::string project(label_in(*labels, "compose.project"));
    for (const LocalName& one : local_names_of(*labels)) {
      const std::string key(one.network);
      own[key].name = project.empty() ? "" : project + "_" + key;
    }
    for (const std::string_view entry :
         text::fields(label_in(*labels, "discovery.networks"), ",")) {
      const std::size_t equals = entry.find('=');
      const auto network = own.find(entry.substr(0, equals));
      if (network != own.end() && equals != std::string_view::npos && equals + 1 < entry.size()) {
        network->second.name = entry.substr(equals + 1);
        users[network->second.name].guests.insert(group_of(app));
      }
    }
    for (const auto& [key, network] : own) {
      if (network.name == project + "_" + key) {
        users[network.name].owners.insert(group_of(app));
      }
    }
  }
  for (auto& [app, networks] : by_app_) {
    OfApp further;
    NetworkScopes scopes = parse_network_scopes(app, label_in(*apps.at(app), network_scopes_label));
    for (auto& [key, network] : networks) {
      const NetworkUsers& its = users[network.name];
      // No group begins with a slash or a colon.
      if (its.guests.empty()) {
        network.id = std::string(group_of(app)) + ":" + key;
      } else if (sharing == Sharing::nearest && !its.owners.empty()) {
        for (const std::string_view owner :
             nearest_owners(its, group_of(app), scopes[network.name])) {
          Network& one = network.id.empty() ? network : further[key + ":" + std::string(owner)];
          one = {":" + std::string(owner) + ":" + network.name, network.name};
        }
      } else {
        network.id = "/" + network.name;
      }
    }
    networks.merge(further);
    for (const auto& [key, network] : networks) {
      members_[network.id].insert(app);
    }
  }
}

const Networks::OfApp& Networks::of(std::string_view app) const {
  const auto found = by_app_.find(app);
  return found == by_app_.end() ? none_ : found->second;
}

std::set<std::string> Networks::ids_of(std::string_view app) const {
  std::set<std::string> ids;
  for (const auto& [key, network] : of(app)) {
    ids.insert(network.id);
  }
  return ids;
}

std::set<std::string> Networks::neighbors_of(std::string_view app) const {
  std::set<std::string> apps;
  for (const auto& [key, network] : of(app)) {
    const std::set<std::string>& on_it = members_.at(network.id);
    apps.insert(on_it.begin(), on_it.end());
  }
  return apps;
}

}  // namespace synod::names::core
