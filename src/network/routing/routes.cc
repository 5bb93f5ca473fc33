#include "network/routing/routes.h"

#include <algorithm>
#include <set>

#include "network/routing/allow_lists.h"
#include "network/routing/paths.h"
#include "platform/base/text/strings.h"

namespace synod::routing {

namespace core = names::core;

namespace {

const Entry* best_in(const std::vector<const RuleList*>& lists, const Request& request,
                     const std::function<bool(const Entry&)>& counts) {
  const Entry* best = nullptr;
  for (const RuleList* list : lists) {
    const Entry* found = list->find(request, counts);
    best = best == nullptr || (found != nullptr && precedes(found, best)) ? found : best;
  }
  return best;
}

// 0 if the path lies below none of them.
std::size_t longest_prefix(std::span<const std::string> prefixes, std::string_view path) {
  std::size_t longest = 0;
  for (const std::string& one : prefixes) {
    if (one == "/" || one == path || (path.starts_with(one) && path[one.size()] == '/')) {
      longest = std::max(longest, one.size());
    }
  }
  return longest;
}

// The length of each matching path, and the index of its label.
std::vector<std::pair<std::size_t, std::size_t>> excess_matches(const core::ExcessRoutes& routes,
                                                                const std::string& host,
                                                                std::string_view path) {
  using Host = core::ExcessRoutes::Host;
  const auto there = std::ranges::equal_range(routes.hosts, host, {}, &Host::name);
  const auto at = [&there](std::string_view prefix) {
    return std::ranges::equal_range(there, prefix, std::less(), &Host::path);
  };
  std::vector<std::pair<std::size_t, std::size_t>> found;
  for (const Host& one : at("")) {
    found.emplace_back(longest_prefix(routes.labels[one.label].paths, path), one.label);
  }
  for (std::size_t size = 1; !there.empty() && size <= path.size(); ++size) {
    if (size == 1 || size == path.size() || path[size] == '/') {
      for (const Host& one : at(path.substr(0, size))) {
        found.emplace_back(size, one.label);
      }
    }
  }
  return found;
}

}  // namespace

bool Routes::is_in_group(const std::vector<std::string>& groups) const {
  return groups.empty() || std::ranges::any_of(groups_, [&groups](const std::string& own) {
           return own == "*" || std::ranges::contains(groups, own);
         });
}

void Routes::add(const std::string& row, const Hosts& hosts, std::vector<Entry> entries) {
  may_deny_ = may_deny_ || std::ranges::any_of(entries, [](const Entry& one) {
                return one.rule != nullptr && !one.rule->allowed_clients.empty();
              });
  const auto [list, is_new] = lists_.try_emplace(hosts);
  if (is_new) {
    for (const std::string& host : hosts) {
      by_host_[host].push_back(&list->second);
    }
  }
  std::set<std::string>& paths = paths_of_[row][hosts];
  for (Entry& entry : entries) {
    paths.insert(entry.path);
    list->second.add(std::move(entry));
  }
}

void Routes::put(const core::App& app) {
  if (app.name == core::host_owners_row) {
    owners_ = core::owners_of_row(app);
    return;
  }
  remove(app.name);
  if (!app.name.starts_with(route_row_prefix)) {
    Excess excess;
    for (const Route& route : core::exposure_of(app, &excess.routes).routes) {
      if (is_in_group(route.groups)) {
        add(app.name, {route.host}, {Entry{route}});
      }
    }
    for (const auto& label : excess.routes.labels) {
      excess.entries.push_back({label.route});
    }
    if (!excess.entries.empty()) {
      excess_[app.name] = std::move(excess);
    }
    return;
  }
  for (const HttpRoute& route : routes_in(app)) {
    std::set<Listener> listeners;
    for (const GatewayParent& gateway : route.gateways) {
      if (!is_in_group({gateway.group}) || !listeners.insert(gateway.listener).second) {
        continue;
      }
      std::vector<Entry> entries = entries_of(route);
      for (Entry& entry : entries) {
        entry.groups = {gateway.group};
        entry.listener = gateway.listener;
      }
      add(app.name, Hosts(route.hosts.begin(), route.hosts.end()), std::move(entries));
    }
  }
}

void Routes::remove(const std::string& app) {
  if (app == core::host_owners_row) {
    owners_.clear();
  }
  excess_.erase(app);
  const auto places = paths_of_.extract(app);
  if (places.empty()) {
    return;
  }
  const bool of_rules = app.starts_with(route_row_prefix);
  for (const auto& [hosts, paths] : places.mapped()) {
    RuleList& list = lists_.at(hosts);
    for (const std::string& path : paths) {
      list.remove(path, app.substr(of_rules ? route_row_prefix.size() : 0), of_rules);
    }
    if (!list.empty()) {
      continue;
    }
    for (const std::string& host : hosts) {
      if (std::erase(by_host_[host], &list); by_host_[host].empty()) {
        by_host_.erase(host);
      }
    }
    lists_.erase(hosts);
  }
}

void Routes::clear() {
  may_deny_ = false;
  by_host_.clear();
  lists_.clear();
  excess_.clear();
  paths_of_.clear();
  owners_.clear();
}

// These were never checked for conflicts, so they get only what no other namespace holds.
const Entry* Routes::find_excess(const std::vector<std::string>& hosts, const Request& request,
                                 const std::set<std::string_view>& holders) const {
  const std::string_view path = request.target.substr(0, request.target.find('?'));
  const Entry* best = nullptr;
  std::size_t longest = 0;
  for (auto host = hosts.begin(); best == nullptr && *host != "*"; ++host) {
    for (const auto& [app, excess] : excess_) {
      if (!core::may_serve(owners_, hosts.front(), app) || !core::may_serve(owners_, *host, app) ||
          (!holders.empty() && !holders.contains(core::namespace_of(app)))) {
        continue;
      }
      for (const auto& [size, label] : excess_matches(excess.routes, *host, path)) {
        if (size > longest && is_in_group(excess.entries[label].groups)) {
          longest = size;
          best = &excess.entries[label];
        }
      }
    }
  }
  return best;
}

const Entry* Routes::find_among(Rules rules, std::string_view host, const Request& request) const {
  const auto counts = [rules](const Entry& one) {
    return rules == Rules::all || one.rule == nullptr || !only_restricts(*one.rule);
  };
  const std::string whole = core::plain_host(host);
  // Most requests end here, without the list of wildcards.
  if (const auto exact = by_host_.find(whole); exact != by_host_.end()) {
    if (const Entry* found = best_in(exact->second, request, [&](const Entry& one) {
          return counts(one) && core::may_serve(owners_, whole, one.app);
        })) {
      return found;
    }
  }
  std::vector<std::string> names = core::wildcards_above(whole);
  names.insert(names.begin(), whole);
  names.emplace_back("*");
  std::set<std::string_view> holders;  // the namespaces at the nearest name that has routes
  for (const std::string& name : names) {
    if (const Entry* found = name == "*" ? find_excess(names, request, holders) : nullptr) {
      return found;
    }
    const auto there = by_host_.find(name);
    if (there == by_host_.end()) {
      continue;
    }
    const auto may_serve = [&](const std::string& app) {
      return core::may_serve(owners_, whole, app) && core::may_serve(owners_, name, app);
    };
    if (const Entry* found = best_in(there->second, request, [&](const Entry& one) {
          return counts(one) && may_serve(one.app) &&
                 (holders.empty() || holders.contains(core::namespace_of(one.app)));
        })) {
      return found;
    }
    if (holders.empty() && name != "*") {
      for (const RuleList* list : there->second) {
        for (const auto& [app, count] : list->apps()) {
          if (may_serve(app)) {
            holders.insert(core::namespace_of(app));
          }
        }
      }
    }
  }
  return nullptr;
}

// A rule that only restricts never lifts the list of the rule that routes the request.
bool Routes::admits(std::string_view host, const Request& request, std::string_view client) const {
  return admits_among(Rules::that_route, host, request, client) &&
         admits_among(Rules::all, host, request, client);
}

bool Routes::admits_among(Rules rules, std::string_view host, const Request& request,
                          std::string_view client) const {
  const std::string_view path = request.target.substr(0, request.target.find('?'));
  const std::string lenient = lenient_path(path);
  const std::string lower = text::to_lower(lenient);
  const std::string spellings[] = {std::string(path), lenient, lower, lenient + "/", lower + "/"};
  const Entry* literal = find_among(rules, host, request);
  // A rule that spells the path out, such as an open /Hooks, is an exception to broader ones.
  const auto counts = [literal](const Entry* entry) {
    return literal == nullptr || entry == literal ||
           ((literal->match == nullptr || !literal->match->is_exact) &&
            entry->path.size() >= literal->path.size());
  };
  return std::ranges::all_of(spellings, [&](const std::string& spelling) {
    const std::string target = spelling + std::string(request.target.substr(path.size()));
    const Entry* entry =
        find_among(rules, host, {target, request.method, request.headers, request.is_https});
    return entry == nullptr || entry->rule == nullptr || !counts(entry) ||
           routing::admits(*entry->rule, client);
  });
}

}  // namespace synod::routing
