// How an app's labels expose it: its routes at the ingress, and what the labels promise that
// nothing enforces. The ingress routes by this, and the scheduler warns by it.
//
// A label that may restrict access and is not implemented blocks the routes of its port. Labels of
// marathon-lb are assumed to restrict unless they are known not to: most of them replace a piece of
// HAProxy's configuration with any text.
//
// Source   docs/ingress.md; marathon-lb's Longhelp.md.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "network/names/core/types.h"

namespace synod::names::core {

struct Route {
  std::string host;  // "shop.example.com", "*.example.com", "*"
  std::string path;  // "/api"; "/": all
  std::string app;
  std::size_t port = 0;  // by its number among the app's
  bool is_https_only = false;
  bool is_blocked = false;               // requests are rejected
  std::vector<std::string> groups = {};  // only ingresses of these serve it; none: all

  friend bool operator==(const Route&, const Route&) = default;
};

// The group of an ingress that names none.
inline constexpr char default_ingress_group[] = "external";

struct Exposure {
  std::vector<Route> routes;
  std::vector<std::string> warnings;  // for the app's author
};
Exposure exposure_of(const App& app);

// "shop.example.com" of "Shop.Example.com.:8080".
std::string plain_host(std::string_view host);
// Whether a route may have it: a plain host, "*.DOMAIN" or "*".
bool is_route_host(std::string_view host);
// The wildcards that match it, the nearest first: "*.example.com", "*.com". Never "*".
std::vector<std::string> wildcards_above(std::string_view host);
// Whether a route with the path `prefix` matches `path`.
bool is_below(std::string_view path, std::string_view prefix);

}  // namespace synod::names::core
