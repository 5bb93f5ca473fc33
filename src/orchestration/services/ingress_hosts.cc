#include "orchestration/services/ingress_hosts.h"

#include <algorithm>
#include <memory>
#include <set>

#include "network/names/registrations.h"
#include "orchestration/controllers/routes/api.h"
#include "orchestration/controllers/routes/views.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/past.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/spec/pods.h"

namespace synod::services {
namespace {

using names::core::Route;

constexpr std::size_t assignments_max = 2000;
// Teams that use many names once must leave room for others, and for administrators.
constexpr std::size_t kept_hosts_max = 1500;
constexpr std::ptrdiff_t namespace_kept_hosts_max = 100;

std::vector<Route> routes_of(const core::App& app) {
  const auto has_label = [&app](const std::string& prefix) {
    const auto it = app.labels.lower_bound(prefix);
    return it != app.labels.end() && it->first.starts_with(prefix);
  };
  return has_label("ingress") || has_label("HAPROXY_")
             ? names::core::exposure_of(table_app(app)).routes
             : std::vector<Route>();
}

// With those of the version that a failed rolling update would go back to.
std::vector<Route> held_routes(const core::Core::Entry& entry) {
  if (!core::is_shown(entry)) {
    return {};
  }
  std::vector<Route> routes = routes_of(entry.app);
  for (Route& route : entry.former ? routes_of(*entry.former) : std::vector<Route>()) {
    routes.push_back(std::move(route));
  }
  return routes;
}

std::vector<Route> new_routes(const core::Core& core, const core::App& app) {
  std::vector<Route> routes = routes_of(app);
  const auto there = routes.empty() ? core.apps().end() : core.apps().find(app.name);
  if (there != core.apps().end()) {
    std::set<std::string> held;
    for (const Route& route : held_routes(there->second)) {
      held.insert(route.host + route.path);
    }
    std::erase_if(routes, [&](const Route& one) { return held.contains(one.host + one.path); });
  }
  return routes;
}

// Labels that have a meaning on the app, or in DC/OS, and none on a port or a container of a pod.
void warn_of_inner_labels(const std::map<std::string, std::string>& labels,
                          const std::string& owner, std::vector<std::string>* warnings) {
  constexpr std::size_t warnings_max = 30;
  for (const auto& [name, value] : labels) {
    const bool has_meaning = name == "ingress" || name.starts_with("ingress.") ||
                             name == "discovery" || name.starts_with("discovery.") ||
                             name.starts_with("VIP_") || name == "network-scope";
    if (has_meaning && warnings->size() < warnings_max) {
      warnings->push_back("label " + name + " has no effect on " + owner);
    }
  }
}

std::string how_to_assign(const Route& route) {
  const std::string_view folder = names::core::namespace_of(route.app);
  return "An administrator can assign it: synod ingress assign '" + route.host + "' /" +
         std::string(folder.empty() ? route.app : folder);
}

// Of a wildcard that is not assigned itself: a host below it that is assigned to another namespace.
const std::string* assigned_below(const names::core::HostOwners& owners, const Route& route) {
  if (!route.host.starts_with("*.") || names::core::assignment_of(owners, route.host) != nullptr) {
    return nullptr;
  }
  for (const auto& [host, owner] : owners) {
    if (host.ends_with(std::string_view(route.host).substr(1)) &&
        !names::core::is_below(route.app, owner) &&
        names::core::namespace_of(route.app) != owner.substr(0, owner.find('/'))) {
      return &host;
    }
  }
  return nullptr;
}

// The hosts whose claims matter to some routes: their own, and those above and below them.
class RelatedHosts {
 public:
  explicit RelatedHosts(const std::vector<Route>& routes) {
    for (const Route& route : routes) {
      if (hosts_.insert(route.host).second) {
        const auto above = names::core::wildcards_above(route.host);
        hosts_.insert(above.begin(), above.end());
      }
      if (route.host.starts_with("*.")) {
        suffixes_.insert(route.host.substr(1));
      }
    }
  }

  bool contains(std::string_view host) const {
    std::size_t dot = host.find('.');
    while (dot != host.npos && !suffixes_.contains(host.substr(dot))) {
      dot = host.find('.', dot + 1);
    }
    return dot != host.npos || hosts_.contains(host);
  }

 private:
  std::set<std::string, std::less<>> hosts_;
  std::set<std::string, std::less<>> suffixes_;
};

}  // namespace

void IngressHosts::lead(RecordStore& store, const StoreContent& content, ports::Lane& lane,
                        std::function<bool()> has_access_control) {
  store_ = &store;
  owners_ = content.host_owners;
  names_.put_host_owners(owners_);
  for (const std::string& znode : routes_.lead(store, content.routes)) {
    lane.log().error("services", "{} cannot be read and is ignored", znode);
  }
  vacated_.emplace(names_.directory(),
                   [this, is_on = std::move(has_access_control)](VacatedHosts::Vacated vacated) {
                     if (is_on() && leader_().leads) {
                       keep_for_namespaces(std::move(vacated));
                     }
                   });
}

std::string IngressHosts::route_conflict(const access::Pass& pass,
                                         const routing::HttpRoute& route) const {
  std::set<std::string> known;
  if (const routes::Record* former = routes_.find(route.name)) {
    for (const Route& held : routing::gateway_routes_of(former->route)) {
      known.insert(held.host + held.path);
    }
  }
  std::vector<Route> wanted;
  for (const Route& one : routing::gateway_routes_of(route)) {
    if (known.insert(one.host + one.path).second) {
      wanted.push_back(one);
    }
  }
  return wanted.empty() ? ""
                        : conflict_of(pass, wanted, [](const Route&) { return false; })
                              .value_or(Conflict())
                              .why;
}

std::optional<ExposureRules::Conflict> IngressHosts::conflict(const access::Pass& pass,
                                                              const core::Deploy& change) const {
  std::vector<Route> wanted;
  for (const core::App& app : change.apps) {
    for (Route& route : new_routes(core_, app)) {
      wanted.push_back(std::move(route));
    }
  }
  if (wanted.empty()) {
    return std::nullopt;
  }
  std::set<std::string> replaced(change.removed.begin(), change.removed.end());
  std::set<std::string> kept;
  for (const core::App& app : change.apps) {
    replaced.insert(app.name);
    for (const Route& route : routes_of(app)) {
      kept.insert(app.name + " " + route.host + route.path);
    }
  }
  return conflict_of(pass, wanted, [&](const Route& route) {
    return replaced.contains(route.app) &&
           !kept.contains(route.app + " " + route.host + route.path);
  });
}

std::optional<ExposureRules::Conflict> IngressHosts::conflict_of(
    const access::Pass& pass, const std::vector<Route>& wanted,
    const std::function<bool(const Route&)>& is_leaving) const {
  names::core::HostClaims claims(owners_);
  const RelatedHosts related(wanted);
  std::set<std::string_view> namespaces;
  for (const Route& route : wanted) {
    namespaces.insert(names::core::namespace_of(route.app));
  }
  for (const auto& [name, entry] : core_.apps()) {
    for (const Route& route : held_routes(entry)) {
      if (related.contains(route.host)) {
        claims.add(route, is_leaving(route));
        namespaces.insert(names::core::namespace_of(name));
      }
    }
  }
  std::vector<const routing::HttpRoute*> nearby;
  for (const auto& [name, record] : routes_.all()) {
    if (std::ranges::any_of(record.route.hosts,
                            std::bind_front(&RelatedHosts::contains, &related))) {
      nearby.push_back(&record.route);
      namespaces.insert(names::core::namespace_of(name));
    }
  }
  // A namespace cannot conflict with itself, and may have many thousands of paths.
  for (std::size_t i = 0; i < nearby.size() && namespaces.size() > 1; ++i) {
    for (const Route& route : routing::gateway_routes_of(*nearby[i])) {
      claims.add(route);
    }
  }
  const auto may_change = [&pass](const std::string& app) {
    return pass.may(access::Right::change, "/" + app);
  };
  for (const Route& route : wanted) {
    const std::string head = "/" + route.app + " cannot have the host " + route.host + ": ";
    if (!names::core::may_serve(owners_, route.host, route.app)) {
      return Conflict{route.host,
                      head + "it is assigned to another namespace. " + how_to_assign(route)};
    }
    if (const std::string* below = assigned_below(owners_, route)) {
      const bool is_seen = pass.may(access::Right::see, "/" + owners_.at(*below));
      return Conflict{route.host, head + (is_seen ? *below : "a host below it") +
                                      " is assigned to another namespace. " + how_to_assign(route)};
    }
    if (route.host.starts_with('*') && names::core::assignment_of(owners_, route.host) == nullptr &&
        !pass.may(access::Right::own, "/")) {
      return Conflict{route.host, head + "a wildcard needs an assignment. " + how_to_assign(route)};
    }
    if (const Route* rival = claims.conflict(route, may_change)) {
      const bool is_seen = pass.may(access::Right::see, "/" + rival->app);
      const char* hidden = rival->host == route.host ? "another namespace has it"
                                                     : "it overlaps a host of another namespace";
      const std::string holder = is_seen ? "/" + rival->app + " has " + rival->host : hidden;
      return Conflict{route.host, head + holder + ". " + how_to_assign(route)};
    }
    claims.add(route);
  }
  return std::nullopt;
}

std::vector<std::string> IngressHosts::warnings(const core::App& app) const {
  names::core::Exposure exposure = names::core::exposure_of(table_app(app));
  std::set<std::string> hosts;
  for (const Route& route : exposure.routes) {
    if (!names::core::may_serve(owners_, route.host, app.name) && hosts.insert(route.host).second) {
      exposure.warnings.push_back("the ingress does not serve this app at " + route.host +
                                  ": the host is assigned to another namespace");
    }
  }
  for (const std::string& root : names::roots_of(table_app(app))) {
    if (names::is_foreign(names_.teams(), app.name, root)) {
      exposure.warnings.push_back("the znode " + root + " belongs to another namespace: the app " +
                                  "is registered there only if an ACL names it as a writer");
    }
  }
  for (const core::Port& port : app.ports) {
    warn_of_inner_labels(port.labels, "a port", &exposure.warnings);
  }
  if (is_pod(app)) {
    for (const PodContainer& container : pod_of(app).containers) {
      warn_of_inner_labels(container.app.labels, "a container of a pod", &exposure.warnings);
    }
  }
  return std::move(exposure.warnings);
}

std::vector<std::string> IngressHosts::obstacles(const core::App& app) const {
  std::vector<std::string> found = ports_.of(app.name);
  std::ranges::move(more_obstacles_(app.name), std::back_inserter(found));
  std::map<std::string, Route> own;  // by host
  for (const Route& route : routes_of(app)) {
    if (names::core::may_serve(owners_, route.host, app.name)) {
      own.emplace(route.host, route);
    }
  }
  for (auto it = core_.apps().begin(); it != core_.apps().end() && !own.empty(); ++it) {
    if (names::core::namespace_of(it->first) == names::core::namespace_of(app.name)) {
      continue;
    }
    for (const Route& other : held_routes(it->second)) {
      const auto shared = own.find(other.host);
      if (shared != own.end() && names::core::may_serve(owners_, other.host, other.app)) {
        found.push_back("another namespace also has routes for " + other.host +
                        ", and may get requests for it. " + how_to_assign(shared->second));
        own.erase(shared);
      }
    }
  }
  return found;
}

// --- assignments

http::Handler IngressHosts::at_leader(Work work) {
  return operations::leader_route(leader_, std::bind_front(work, this));
}

void IngressHosts::serve(http::Router& router, routes::Registry::Changed route_changed) {
  routes_.report_changes_to(std::move(route_changed));
  using access::Right;
  using access::Where;
  routes::serve_routes(router, leader_, routes_,
                       std::bind_front(&IngressHosts::route_conflict, this));
  constexpr char one[] = "/synod/v1/hosts/{host}";
  router.add("GET", "/synod/v1/hosts", {Right::see, Where::behind}, at_leader(&IngressHosts::list));
  router.add("PUT", one, {Right::own, Where::root}, at_leader(&IngressHosts::assign));
  router.add("DELETE", one, {Right::own, Where::root}, at_leader(&IngressHosts::unassign));
}

void IngressHosts::list(const http::Request& request, http::Responder responder) {
  using Json = json::Value;
  Json assigned = Json::array();
  for (const auto& [host, owner] : owners_) {
    if (request.pass.may(access::Right::see, "/" + owner)) {
      assigned.push(Json::object({{"host", host}, {"owner", "/" + owner}}));
    }
  }
  Json routes = Json::array();
  for (const auto& [name, entry] : core_.apps()) {
    if (!core::is_shown(entry) || !request.pass.may(access::Right::see, "/" + name)) {
      continue;
    }
    for (const Route& route : routes_of(entry.app)) {
      const char* const state = !names::core::may_serve(owners_, route.host, name) ? "not_owner"
                                : route.is_blocked                                 ? "blocked"
                                                                                   : "active";
      Json groups = Json::array();
      for (const std::string& group : route.groups) {
        groups.push(group);
      }
      const std::vector<names::core::Port> ports = table_app(entry.app).ports;
      routes.push(Json::object({{"host", route.host},
                                {"path", route.path},
                                {"app", "/" + name},
                                {"port", route.port < ports.size() ? ports[route.port].name : ""},
                                {"https_only", route.is_https_only},
                                {"state", state},
                                {"groups", groups}}));
    }
  }
  responder.respond(
      answer(200, Json::object({{"assigned", assigned},
                                {"routes", routes},
                                {"missing_apps", routes::missing_apps(routes_, request.pass)}})));
}

void IngressHosts::assign(const http::Request& request, http::Responder responder) {
  http::Response refused;
  const auto body = body_of(request, &refused);
  if (!body) {
    return responder.respond(std::move(refused));
  }
  const std::string host = names::core::plain_host(request.params.at("host"));
  const std::string owner = core::absolute_name((*body)["owner"].as_string(), "");
  if (!names::core::is_route_host(host)) {
    return responder.respond(refusal(422, "\"" + host + "\" is not a host name or a wildcard"));
  }
  if (owner.empty() || core::wrong_with_name(owner) || body->members().size() != 1) {
    return responder.respond(refusal(
        422, "the body must be {\"owner\": FOLDER}, with a namespace or app such as /shop"));
  }
  if (!owners_.contains(host) && owners_.size() >= assignments_max) {
    return responder.respond(
        refusal(422, "at most " + std::to_string(assignments_max) + " hosts can be assigned"));
  }
  owners_[host] = owner;
  store(std::move(responder));
}

void IngressHosts::unassign(const http::Request& request, http::Responder responder) {
  const std::string host = names::core::plain_host(request.params.at("host"));
  if (owners_.erase(host) == 0) {
    return responder.respond(refusal(404, "the host " + host + " is not assigned"));
  }
  store(std::move(responder));
}

// An assigned wildcard would take names that others route, and only administrators can add one.
void IngressHosts::keep_for_namespaces(VacatedHosts::Vacated vacated) {
  using names::core::namespace_of;
  std::erase_if(vacated, [this](const auto& one) {
    return one.first.starts_with('*') || namespace_of(one.second).empty() ||
           names::core::assignment_of(owners_, one.first) != nullptr;
  });
  // The table may not yet have the app to which a change has moved the host.
  for (auto it = core_.apps().begin(); it != core_.apps().end() && !vacated.empty(); ++it) {
    for (const Route& route : held_routes(it->second)) {
      if (const auto left = vacated.find(route.host);
          left != vacated.end() && namespace_of(left->second) != namespace_of(route.app)) {
        vacated.erase(left);
      }
    }
  }
  const std::size_t before = owners_.size();
  for (const auto& [host, app] : vacated) {
    const std::string owner(namespace_of(app));
    if (owners_.size() < kept_hosts_max &&
        std::ranges::count(owners_, owner, &names::core::HostOwners::value_type::second) <
            namespace_kept_hosts_max) {
      owners_[host] = owner;
    }
  }
  if (owners_.size() != before) {
    store_->store_host_owners(
        owners_, scope_.wrap([this, stored = owners_] { names_.put_host_owners(stored); }));
  }
}

// Ingresses learn of it, and the caller, once the next leader would know it too.
void IngressHosts::store(http::Responder responder) {
  auto to = std::make_shared<http::Responder>(std::move(responder));
  store_->store_host_owners(owners_, scope_.wrap([this, to, stored = owners_] {
    names_.put_host_owners(stored);
    to->respond({204, {}, ""});
  }));
}

}  // namespace synod::services
