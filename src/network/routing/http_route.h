// An HTTPRoute, as users write it and as it travels in the table.
//
// Source  docs/routing.md, docs/formats/routes.md.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "network/routing/field_reader.h"
#include "network/routing/rule.h"

namespace synod::routing {

enum class Listener : std::uint8_t { any, http, https };

struct GatewayParent {
  std::string group;
  Listener listener = Listener::any;
};

struct ServiceParent {
  std::string app;
  std::uint32_t port = 0;  // 0: all that carry HTTP
};

struct HttpRoute {
  std::string name;         // "shop/reviews"
  std::int64_t number = 0;  // lower ones are older
  std::vector<GatewayParent> gateways;
  std::vector<ServiceParent> services;
  std::vector<std::string> hosts;  // never empty
  std::vector<std::shared_ptr<const Rule>> rules;
};

// "shop/reviews" of any Kubernetes object.
std::string object_name(const json::Value& object);
// Valid unless it has added problems.
HttpRoute read_http_route(const json::Value& object, Problems* problems);
// Without what is ignored.
json::Value essence_of(const json::Value& object);

// A row of the table has the routes of which it is a parent; those of gateways have rows of their
// own.
inline constexpr std::string_view route_row_prefix = "@_route/";
json::Value table_item(const json::Value& essence, std::int64_t number);
// What has its `number` and `route`: 0.8.0 wraps those of a route with `allowFrom`.
const json::Value& current_form_of(const json::Value& item);
const json::Value& current_form_of(json::Value&& item) = delete;
std::size_t stored_size_of(const json::Value& essence);
std::vector<HttpRoute> routes_in(const names::core::App& row);

}  // namespace synod::routing
