#include "network/names/core/networks.h"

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

bool is_isolated(const Labels& labels) { return label_in(labels, "discovery.isolated") == "true"; }

Networks::Networks(const Table& table) : Networks(labels_by_app(table)) {}

Networks::Networks(const std::map<std::string, const Labels*>& apps) {
  std::set<std::string> shared;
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
        shared.insert(network->second.name = entry.substr(equals + 1));
      }
    }
  }
  for (auto& [app, networks] : by_app_) {
    for (auto& [key, network] : networks) {
      // No group begins with a slash.
      network.id = shared.contains(network.name) ? "/" + network.name
                                                 : std::string(group_of(app)) + ":" + key;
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
