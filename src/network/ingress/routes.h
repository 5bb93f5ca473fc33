// Which app answers a request from outside, by its host and path. Apps say so by their labels
// (network/names/core/exposure.h).
//
// The longest path wins, and an exact host before a wildcard; of two apps with the same route, the
// first by name. A host stays with the namespaces that have routes for it: its other paths never go
// to another namespace's wildcard. An assigned host goes to its owner alone.
//
// Purity   Same calls, same answers.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "network/names/core/exposure.h"
#include "network/names/core/host_claims.h"

namespace synod::ingress {

using names::core::Route;

class Routes {
 public:
  // `groups`: those of marathon-lb that this ingress serves; "*" is all.
  explicit Routes(std::vector<std::string> groups = {names::core::default_ingress_group})
      : groups_(std::move(groups)) {}

  // Any row of the table.
  void put(const names::core::App& app);
  void remove(const std::string& app);
  void clear();
  // `host` as the request has it: in any letters, perhaps with a port. nullptr: nobody.
  const Route* find(std::string_view host, std::string_view target) const;

 private:
  bool is_in_group(const Route& route) const;

  const std::vector<std::string> groups_;
  std::map<std::string, std::vector<Route>> by_host_;      // longer paths first
  std::map<std::string, std::set<std::string>> hosts_of_;  // by app
  names::core::HostOwners owners_;
};

}  // namespace synod::ingress
