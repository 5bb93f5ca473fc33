#include "network/names/core/host_claims.h"

#include <algorithm>
#include <tuple>

namespace synod::names::core {
namespace {

// So that no host is taken for a label with a meaning.
constexpr std::string_view owner_label_prefix = "host:";

// Apps at the top may belong to different teams.
bool is_same_team(std::string_view one, std::string_view other) {
  return one == other || (!namespace_of(one).empty() && namespace_of(one) == namespace_of(other));
}

std::string team_of(std::string_view app) {
  return namespace_of(app).empty() ? "/" + std::string(app) : std::string(namespace_of(app));
}

// The one that gets requests for the path now.
const Route* serving_route(const std::vector<const Route*>& routes, const std::string& path) {
  const Route* best = nullptr;
  for (const Route* route : routes) {
    const bool is_better = best == nullptr || std::tuple(best->path.size(), route->app) <
                                                  std::tuple(route->path.size(), best->app);
    best = is_better && is_below(path, route->path) ? route : best;
  }
  return best;
}

}  // namespace

std::string_view namespace_of(std::string_view app) {
  const std::size_t slash = app.find('/');
  return app.substr(0, slash == std::string_view::npos ? 0 : slash);
}

const HostOwners::value_type* assignment_of(const HostOwners& owners, const std::string& host) {
  if (owners.empty()) {
    return nullptr;
  }
  std::vector<std::string> names = wildcards_above(host);
  names.insert(names.begin(), host);
  for (const std::string& name : names) {
    if (const auto it = owners.find(name); it != owners.end()) {
      return &*it;
    }
  }
  return nullptr;
}

bool may_serve(const HostOwners& owners, const std::string& host, std::string_view app) {
  const auto* assigned = assignment_of(owners, host);
  return assigned == nullptr || is_below(app, assigned->second);
}

App row_of_owners(const HostOwners& owners) {
  App row;
  row.name = host_owners_row;
  for (const auto& [host, owner] : owners) {
    row.labels[std::string(owner_label_prefix) + host] = owner;
  }
  return row;
}

HostOwners owners_of_row(const App& row) {
  HostOwners owners;
  for (const auto& [label, owner] : row.labels) {
    if (label.starts_with(owner_label_prefix)) {
      owners[label.substr(owner_label_prefix.size())] = owner;
    }
  }
  return owners;
}

void HostClaims::add(const Route& route, bool is_leaving) {
  if (may_serve(owners_, route.host, route.app)) {
    by_host_[route.host].push_back({route, is_leaving});
    if (teams_at_[route.host].insert(team_of(route.app)).second) {
      for (const std::string& wildcard : wildcards_above(route.host)) {
        teams_below_[wildcard].insert(team_of(route.app));
      }
    }
  }
}

bool HostClaims::is_contested(const Route& wanted) const {
  const auto has_other = [own = team_of(wanted.app)](const Teams& teams, const std::string& host) {
    const auto it = teams.find(host);
    return it != teams.end() && it->second.size() > it->second.count(own);
  };
  return has_other(teams_at_, wanted.host) || has_other(teams_below_, wanted.host) ||
         std::ranges::any_of(wildcards_above(wanted.host),
                             [&](const std::string& above) { return has_other(teams_at_, above); });
}

std::vector<const Route*> HostClaims::claims_at(const std::string& host,
                                                const Route& wanted) const {
  std::vector<const Route*> routes;
  if (const auto it = by_host_.find(host); it != by_host_.end()) {
    for (const Claim& claim : it->second) {
      if ((!claim.is_leaving || is_same_team(claim.route.app, wanted.app)) &&
          may_serve(owners_, wanted.host, claim.route.app)) {
        routes.push_back(&claim.route);
      }
    }
  }
  return routes;
}

std::vector<const Route*> HostClaims::rivals_of(const Route& wanted) const {
  std::vector<const Route*> rivals = claims_at(wanted.host, wanted);
  const bool is_new_host = rivals.empty();
  for (const std::string& wildcard : wildcards_above(wanted.host)) {
    if (rivals.empty()) {
      rivals = claims_at(wildcard, wanted);
    }
  }
  // A namespace may divide up what it serves already.
  if (const Route* serving = serving_route(rivals, wanted.path);
      serving != nullptr && is_same_team(serving->app, wanted.app)) {
    rivals.clear();
  }
  if (is_new_host && wanted.host.starts_with("*.")) {
    for (const auto& [host, claims] : by_host_) {
      // One that is assigned by itself is safe from any wildcard.
      if (host.ends_with(std::string_view(wanted.host).substr(1)) && !owners_.contains(host)) {
        const auto below = claims_at(host, wanted);
        rivals.append_range(below);
      }
    }
  }
  return rivals;
}

const Route* HostClaims::conflict(
    const Route& wanted, const std::function<bool(const std::string& app)>& may_change) const {
  if (!is_contested(wanted)) {
    return nullptr;  // without comparing each of an app's routes with all its others
  }
  for (const Route* rival : rivals_of(wanted)) {
    const bool is_duplicate = rival->host == wanted.host && rival->path == wanted.path &&
                              namespace_of(rival->app) != namespace_of(wanted.app);
    if (!is_same_team(rival->app, wanted.app) && (is_duplicate || !may_change(rival->app))) {
      return rival;
    }
  }
  return nullptr;
}

}  // namespace synod::names::core
