#include "network/routing/routes.h"

#include <algorithm>
#include <set>

namespace synod::routing {

namespace core = names::core;

bool Routes::is_in_group(const Route& route) const {
  return route.groups.empty() ||
         std::any_of(groups_.begin(), groups_.end(), [&route](const std::string& group) {
           return group == "*" || std::count(route.groups.begin(), route.groups.end(), group) != 0;
         });
}

void Routes::put(const core::App& app) {
  if (app.name == core::host_owners_row) {
    owners_ = core::owners_of_row(app);
    return;
  }
  remove(app.name);
  std::vector<Entry> entries;
  if (app.name.starts_with(route_row_prefix)) {
    for (const HttpRoute& route : routes_in(app)) {
      entries = gateway_entries_of(route);
    }
  } else {
    for (Route& route : core::exposure_of(app).routes) {
      entries.push_back({std::move(route)});
    }
  }
  for (Entry& entry : entries) {
    if (is_in_group(entry)) {
      places_of_[app.name].emplace(entry.host, entry.path);
      RuleList& there = by_host_[entry.host];
      there.add(std::move(entry));
    }
  }
}

void Routes::remove(const std::string& app) {
  if (app == core::host_owners_row) {
    owners_.clear();
  }
  const auto places = places_of_.extract(app);
  if (places.empty()) {
    return;
  }
  const bool of_rules = app.starts_with(route_row_prefix);
  for (const auto& [host, path] : places.mapped()) {
    by_host_[host].remove(path, app.substr(of_rules ? route_row_prefix.size() : 0), of_rules);
    if (by_host_[host].empty()) {
      by_host_.erase(host);
    }
  }
}

void Routes::clear() {
  by_host_.clear();
  places_of_.clear();
  owners_.clear();
}

const Entry* Routes::find(std::string_view host, const Request& request) const {
  const std::string whole = core::plain_host(host);
  // Most requests end here, without the list of wildcards.
  if (const auto exact = by_host_.find(whole); exact != by_host_.end()) {
    if (const Entry* found = exact->second.find(
            request, [&](const Entry& one) { return core::may_serve(owners_, whole, one.app); })) {
      return found;
    }
  }
  std::vector<std::string> names = core::wildcards_above(whole);
  names.insert(names.begin(), whole);
  names.emplace_back("*");
  std::set<std::string_view> holders;  // the namespaces at the nearest name that has routes
  for (const std::string& name : names) {
    const auto there = by_host_.find(name);
    if (there == by_host_.end()) {
      continue;
    }
    const auto may_serve = [&](const std::string& app) {
      return core::may_serve(owners_, whole, app) && core::may_serve(owners_, name, app);
    };
    if (const Entry* found = there->second.find(request, [&](const Entry& one) {
          return may_serve(one.app) &&
                 (holders.empty() || holders.contains(core::namespace_of(one.app)));
        })) {
      return found;
    }
    if (holders.empty() && name != "*") {
      for (const auto& [app, count] : there->second.apps()) {
        if (may_serve(app)) {
          holders.insert(core::namespace_of(app));
        }
      }
    }
  }
  return nullptr;
}

}  // namespace synod::routing
