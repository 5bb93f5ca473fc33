// The rules of docs/placement.md, computed from a history. Shares no code with the scheduler.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "sim/placement/history.h"

namespace synod::sim::placement {

// How long after its cause a start or a stop may come, with a failover in between.
inline constexpr Duration reaction_max = Duration::seconds(30);

using Runs = std::vector<const Run*>;

// The CPUs that the app may use on the node, less those of the runs that count and of all
// reservations made for volumes until then.
std::int64_t free_cpus(const History& history, const App& app, const std::string& node,
                       Instant when, const std::function<bool(const Run&)>& counts);

// Whether one more instance fits on a node that is up, beside these peers of its app.
bool fits(const History& history, const App& app, const std::string& node, const Runs& peers,
          Instant when);
bool meets_constraints(const History& history, const App& app, const std::string& node,
                       const Runs& peers);

Runs without(Runs runs, const Run* one);
// Whether an instance shares its zone, or else its node, with fewer peers after this move.
bool improves_spread(const History& history, const Runs& peers, const std::string& from,
                     const std::string& to);

// The least and the most instances that were asked for within reaction_max before then.
struct Desired {
  int least = 0;
  int most = 0;
};
Desired recently_desired(const App& app, Instant when);

// It started while its instance ran elsewhere, or all desired instances did.
bool is_move(const History& history, const Run& run);
// A new leader has not seen a moved instance prove itself, so it starts the old one once more for
// that time. Constraints do not hold between the two, as in a rolling update.
bool is_stand_in(const History& history, const Run& run);
// It was stopped, nobody had asked for fewer, and fewer than the desired number stayed ready.
bool is_disruption(const History& history, const Run& run);

}  // namespace synod::sim::placement
