// The group in which an app has found the project whose network it names.
//
//   compose.network_scopes   NAME=GROUP,...   as in site_default=staging/
//
// The name then means no project outside that group, also while the one inside is down.
//
// Source  docs/decisions/compose.md.
// Purity  Functions of their arguments.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace synod::names::core {

inline constexpr char network_scopes_label[] = "compose.network_scopes";

using NetworkScopes = std::map<std::string, std::string>;  // by the network's name

// Only groups that contain the app count, so a scope never widens what it reaches.
NetworkScopes parse_network_scopes(std::string_view app, std::string_view label);
std::string to_label(const NetworkScopes& scopes);

}  // namespace synod::names::core
