// The nftables rules that enforce a PolicyPlan.
//
// The caller's machine marks each connection of a task with its namespace's number. Its first
// packet crosses the overlay, whose header carries that number, and the target's machine decides.
// What comes through the tunnel without a number is a node's own program.
//
// Source  docs/formats/dataplane.md; nft(8).
// Purity  Pure: texts for others to run.
#pragma once

#include <compare>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "network/dataplane/policy_plan.h"

namespace synod::dataplane {

// For `nft -f`: one transaction that replaces the rules. `tunnel_peers`: by their addresses.
std::string policy_rules(const PolicyPlan& plan, const std::set<std::string>& tunnel_peers);
inline constexpr char policy_removal[] =
    "add table inet synod_policy\ndelete table inet synod_policy\n";

// A saved ruleset may bring back older rules, and their version shows that.
std::string with_version(const std::string& rules);
std::string version_of(std::string_view rules);

// Stays the same from one plan to the next.
std::uint32_t guard_id(const Guard& guard);

struct Denial {
  std::uint32_t guard = 0;  // its id; 0: the target was a link-local address
  CallerNumber caller = 0;
  std::string from;
  std::string to;
  std::uint16_t port = 0;

  friend auto operator<=>(const Denial&, const Denial&) = default;
};
// A shell command that prints the version, and the denials of the last five minutes. One run of
// nft 1.0.6 finds only one set.
inline constexpr char policy_listing[] =
    "nft list set inet synod_policy version && exec nft list set inet synod_policy denied";
std::vector<Denial> denials_in(std::string_view listing);

}  // namespace synod::dataplane
