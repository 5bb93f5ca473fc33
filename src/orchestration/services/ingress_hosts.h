// Host names at the ingress, as the leading scheduler guards them: it rejects changes that take
// another namespace's host, and keeps the assignments: those of administrators, and one for each
// host that a namespace no longer routes.
//
// Only new routes are checked, so apps with a conflict that is stored already can still be changed.
//
// Format   docs/formats/names.md, "Hosts".
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "network/names/core/host_claims.h"
#include "orchestration/controllers/routes/registry.h"
#include "orchestration/services/admission/vacated_hosts.h"
#include "orchestration/services/marathon/api.h"
#include "orchestration/services/marathon/exposure_rules.h"
#include "orchestration/services/names_feed.h"
#include "orchestration/services/port_failures.h"
#include "orchestration/services/records/record_store.h"
#include "platform/http/router.h"

namespace synod::services {

class IngressHosts final : public ExposureRules {
 public:
  // Borrows all of them.
  IngressHosts(const core::Core& core, NamesFeed& names, const PortFailures& ports,
               std::function<Api::LeaderStatus()> leader)
      : core_(core), names_(names), ports_(ports), leader_(std::move(leader)) {}

  void serve(http::Router& router, routes::Registry::Changed route_changed);
  // This scheduler leads, and `names` knows it. Borrows the store.
  void lead(RecordStore& store, const StoreContent& content, ports::Lane& lane,
            std::function<bool()> has_access_control);

  const routes::Registry& registry() const { return routes_; }
  json::Value issuer() const { return routes_.issuer(); }
  using Obstacles = std::function<std::vector<std::string>(const std::string& app)>;
  void also_report(Obstacles more) { more_obstacles_ = std::move(more); }

  std::optional<Conflict> conflict(const access::Pass& pass,
                                   const core::Deploy& change) const override;
  std::vector<std::string> warnings(const core::App& app) const override;
  std::vector<std::string> obstacles(const core::App& app) const override;
  std::string overlay_failure() const override { return ports_.overlay_failure(); }
  std::string firewall_failure() const override { return ports_.firewall_failure(); }

 private:
  using Route = names::core::Route;
  std::string route_conflict(const access::Pass& pass, const routing::HttpRoute& route) const;
  std::optional<Conflict> conflict_of(const access::Pass& pass, const std::vector<Route>& wanted,
                                      const std::function<bool(const Route&)>& is_leaving) const;

  using Work = void (IngressHosts::*)(const http::Request&, http::Responder);
  http::Handler at_leader(Work work);
  void list(const http::Request& request, http::Responder responder);
  void assign(const http::Request& request, http::Responder responder);
  void unassign(const http::Request& request, http::Responder responder);
  void keep_for_namespaces(VacatedHosts::Vacated vacated);
  void store(http::Responder responder);

  const core::Core& core_;
  NamesFeed& names_;
  const PortFailures& ports_;
  const std::function<Api::LeaderStatus()> leader_;
  Obstacles more_obstacles_;
  RecordStore* store_ = nullptr;
  names::core::HostOwners owners_;
  routes::Registry routes_{names_.directory().table(),
                           std::bind_front(&NamesFeed::put_routes, &names_)};
  std::optional<VacatedHosts> vacated_;
  ports::Scope scope_;
};

}  // namespace synod::services
