// What the table says, as messages of Envoy's API. Functions of their arguments.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "network/names/core/table.h"
#include "network/names/xds/places.h"
#include "platform/base/bytes.h"

namespace synod::names::ads {

// One route configuration of a name for all calls of a client.
Bytes api_listener(const std::string& name);
// Where an Envoy takes calls, and finds by their host whom they are for.
Bytes http_listener(const std::string& name, const std::string& address, std::uint32_t port);
// All calls go to the cluster of that name, unless that port of the app has rules.
Bytes route_to(const std::string& name, const core::Row* row, std::optional<std::size_t> port);
// By their host. `clusters`: all that the Envoy has.
Bytes route_by_host(const std::string& name, const std::vector<std::string>& clusters,
                    const core::Table& table);
// "web.shop:8081"
std::string cluster_of_port(const std::string& app, std::uint32_t port);
// How calls of an app are secured, if they are.
struct Secured {
  std::string identity;  // that the app shows: "spiffe://synod/app/shop/web"
  // Who may call it: names, or the beginnings of names, which end with a slash. None: everybody.
  std::vector<std::string> callers = {};
  // It asks for its files as secrets; gRPC knows them by its bootstrap file.
  bool is_for_envoy = false;
};
Bytes cluster(const std::string& name, const std::optional<Secured>& secured = std::nullopt,
              bool ejects = false);
// For a server of gRPC that asks how to serve at that address.
Bytes server_listener(const std::string& name, const std::string& address, std::uint32_t port,
                      const std::optional<Secured>& secured);
// Where an Envoy takes connections in the place of its app's program, which is behind it.
Bytes front_listener(const std::string& name, std::uint32_t port,
                     const std::optional<Secured>& secured);
// Names files in that folder, and holds no key. Empty: there is no secret of that name.
Bytes secret(const std::string& name, const std::string& folder);
Bytes endpoints(const std::string& name, const std::vector<xds::Group>& groups);

}  // namespace synod::names::ads
