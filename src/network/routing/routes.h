// Which app answers a request from outside, by its host and path. Apps say so by their labels
// (network/names/core/exposure.h), or HTTPRoutes do.
//
// An exact host comes before a wildcard; then rule_list.h decides. A host stays with the namespaces
// that have routes for it: its other paths never go to another namespace's wildcard. An assigned
// host goes to its owner alone.
//
// Cost     A match is stored once, however many hosts its route has.
// Purity   Same calls, same answers.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "network/names/core/excess_routes.h"
#include "network/names/core/exposure.h"
#include "network/names/core/host_claims.h"
#include "network/routing/rule_list.h"

namespace synod::routing {

using names::core::Route;

class Routes {
 public:
  // `groups`: those of marathon-lb that this ingress serves; "*" is all.
  explicit Routes(std::vector<std::string> groups = {names::core::default_ingress_group})
      : groups_(std::move(groups)) {}

  Routes(const Routes&) = delete;
  Routes& operator=(const Routes&) = delete;

  // Any row of the table.
  void put(const names::core::App& app);
  void remove(const std::string& app);
  void clear();
  // `host` as the request has it: in any letters, perhaps with a port. nullptr: nobody.
  const Entry* find(std::string_view host, const Request& request) const {
    return find_among(Rules::that_route, host, request);
  }
  // By the allow list of the rule that matches. A backend may take "//ADMIN;x" for "/admin", so
  // the rule for the path as such a server reads it must admit the client too.
  bool admits(std::string_view host, const Request& request, std::string_view client) const;
  // False if admits() is true for everybody. It stays true until clear().
  bool may_deny() const { return may_deny_; }

 private:
  using Hosts = std::set<std::string>;
  struct Excess {
    names::core::ExcessRoutes routes;
    std::vector<Entry> entries = {};  // one for each label
  };

  enum class Rules : std::uint8_t { that_route, all };

  const Entry* find_among(Rules rules, std::string_view host, const Request& request) const;
  bool admits_among(Rules rules, std::string_view host, const Request& request,
                    std::string_view client) const;
  const Entry* find_excess(const std::vector<std::string>& hosts, const Request& request,
                           const std::set<std::string_view>& holders) const;
  bool is_in_group(const std::vector<std::string>& groups) const;
  void add(const std::string& row, const Hosts& hosts, std::vector<Entry> entries);

  const std::vector<std::string> groups_;
  std::map<Hosts, RuleList> lists_;
  std::map<std::string, std::vector<const RuleList*>> by_host_;
  std::map<std::string, std::map<Hosts, std::set<std::string>>> paths_of_;  // by row
  std::map<std::string, Excess> excess_;                                    // by app
  names::core::HostOwners owners_;
  bool may_deny_ = false;
};

}  // namespace synod::routing
