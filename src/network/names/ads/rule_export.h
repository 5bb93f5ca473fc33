// Routing rules as the routes of a virtual host.
#pragma once

#include <functional>
#include <string>

#include "network/routing/rule_list.h"

namespace synod::names::ads {

class VirtualHost;

struct RuleExport {
  bool is_for_envoy = false;  // else for gRPC's own clients
  std::uint32_t port = 0;     // of the service
  std::function<std::string(const routing::Backend&)> cluster_of;
};

void add_default_route(const std::string& cluster, VirtualHost* host);
void add_rules(const routing::RuleList& rules, const RuleExport& how, VirtualHost* host);

}  // namespace synod::names::ads
