// The one rule for stopping or removing a voter: a healthy one goes only while all that remain are
// healthy, and no change leaves an ensemble without a healthy majority.
//
// Purity  Functions of their arguments.
#pragma once

#include <cstddef>
#include <cstdint>

namespace synod::operations {

struct Voters {
  std::size_t count = 0;
  std::size_t healthy = 0;

  void add(bool is_healthy) {
    ++count;
    healthy += is_healthy ? 1 : 0;
  }
};

enum class VoterRisk : std::uint8_t { none, another_is_down, no_quorum };

// Of a reconfiguration to the voters `after`.
constexpr VoterRisk risk_of_change(Voters after, bool removes_healthy) {
  return 2 * after.healthy <= after.count                 ? VoterRisk::no_quorum
         : removes_healthy && after.healthy < after.count ? VoterRisk::another_is_down
                                                          : VoterRisk::none;
}

// The only voter of an ensemble has nobody to wait for.
constexpr bool may_restart_voter(Voters others) {
  return others.count == 0 || risk_of_change(others, true) == VoterRisk::none;
}

}  // namespace synod::operations
