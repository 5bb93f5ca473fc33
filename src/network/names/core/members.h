// The numbered instances of an app: 2.db.shop.synod. With a stable identity each number has a
// standby address, to which its name resolves while no instance runs under it
// (docs/decisions/network.md).
//
// Purity  Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "network/names/core/table.h"

namespace synod::names::core {

// The desired count of an app with a stable identity. Set by the scheduler alone.
inline constexpr char members_label[] = "discovery.members";
inline constexpr std::uint32_t standby_places_max = 64;  // of one app
// For a member without a standby place. Kernels refuse it at once, and send nothing.
inline constexpr char refused_address[] = "255.255.255.255";

std::uint32_t member_count(const App& app);
// 0 for any other text than a number from 1, without leading zeros.
std::uint32_t member_number(std::string_view text);

struct Member {
  const Instance* running = nullptr;
  bool is_launched = false;  // one is about to run
};
Member find_member(const Row& row, std::uint32_t number);

// Members have the places that follow their app's, up to the next app's, so no two share one.
std::optional<std::uint32_t> standby_place(const Table& table, const App& app,
                                           std::uint32_t number);

}  // namespace synod::names::core
