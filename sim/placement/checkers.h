// The checkers. Each returns what is wrong with a history, one line a finding.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/placement/history.h"

namespace synod::sim::placement {

using Findings = std::vector<std::string>;

// Every start respected capacity, ports, volumes, constraints, colocation and roles.
Findings check_locations(const History& history);
// At rest: no missing instance fits anywhere. So victims return when there is room.
Findings check_nothing_waits(const History& history, Instant now);

// Only movable apps moved, and each move improved the spread, so that moves come to an end.
Findings check_moves(const History& history);
// After a rebalancing: no move is left that would improve the spread.
Findings check_spread(const History& history, Instant now);

// An app fell below its desired number of ready instances only where a higher priority then
// started that needed the room. No run was killed before its grace period had passed.
Findings check_stops(const History& history);

// No ready instance was stopped that its app needed for its minAvailable.
Findings check_minimums(const History& history);

// What the loss of a node does to one app, in instances.
struct AppOutcome {
  int lost = 0;
  int preempted = 0;
  int restarted = 0;                        // of both
  int volumes = 0;                          // on that node
  bool goes_down = false;                   // none of its instances survives
  std::multiset<std::string> targets = {};  // the nodes of the restarted ones
  bool is_uncertain = false;                // as the forecast itself says
};
using Prediction = std::map<std::string, AppOutcome>;  // by app; others are not affected

// Of forecasts.
struct Tally {
  int all = 0;
  int uncertain = 0;  // for some app, by their own word
  int excused = 0;    // of these, wrong for such an app
};
// The cluster was at rest at both moments, and the node was lost in between. An app may fare
// otherwise than predicted only if the forecast has said so, and the history shows a race.
Findings check_prediction(const History& history, const Prediction& prediction,
                          const std::string& node, Instant before, Instant after, Tally* tally);

}  // namespace synod::sim::placement
