// What masters write and coordinators read about a namespace's znodes and keys: its quotas, and the
// tickets by which its users reach them.
//
// Source  docs/formats/rights.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "platform/access/records.h"

namespace synod::access {

inline constexpr char state_quotas_route[] = "/synod/v1/rights/quotas";
inline constexpr char state_ticket_route[] = "/synod/v1/rights/ticket";

inline constexpr char state_quotas_folder[] = "quotas";
// Four full namespaces still leave room for secrets.
inline constexpr std::int64_t default_state_percent = 20;

// "quotas/keys:shop". `setting`: znodes, keys or private. The place "/" holds the defaults.
inline std::string state_quota_node(std::string_view setting, std::string_view place) {
  return std::string(state_quotas_folder) + "/" + std::string(setting) + node_of_place(place);
}

// Tickets are sealed with the HMAC of this word by the cluster's key.
inline constexpr char ticket_purpose[] = "coordinators";
inline constexpr std::int64_t ticket_life_ms = 5LL * 60 * 1000;
// In a ticket for all namespaces. No place has a colon.
inline constexpr std::string_view all_namespaces = "/:all";

}  // namespace synod::access
