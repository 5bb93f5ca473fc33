// The allow lists of a route, apart from its backends.
//
// Source  docs/decisions/scheduler.md.
#pragma once

#include <string>

#include "network/routing/http_route.h"

namespace synod::routing {

// It has an allow list and nowhere to send a request, so the next match serves those it admits.
inline bool only_restricts(const Rule& rule) {
  return !rule.allowed_clients.empty() && rule.backends.empty() && rule.url.status == 0;
}

// Of the route that allow_lists_of() makes of the one with this name.
std::string allow_lists_name(const std::string& name);

// A route that denies what this one denies, and routes nothing. Null if it has no allow list.
// `definition`: what `route` was read from.
json::Value allow_lists_of(const HttpRoute& route, const json::Value& definition);

}  // namespace synod::routing
