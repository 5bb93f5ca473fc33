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

// What the loss of a node does to one app, in instances.
struct AppOutcome {
  int lost = 0;
  int preempted = 0;
  int restarted = 0;                        // of both
  int volumes = 0;                          // on that node
  bool goes_down = false;                   // none of its instances survives
  std::multiset<std::string> targets = {};  // the nodes of the restarted ones
};
using Prediction = std::map<std::string, AppOutcome>;  // by app; others are not affected

// False if an instance that was pending already has started since: a forecast leaves these out, and
// they take capacity that it has given to others. False too if several apps or nodes had victims:
// then the order of their exits decides who gets the capacity.
bool is_predictable(const History& history, Instant before);
// The cluster was at rest at both moments, and the node was lost in between. Unless the outcome is
// predictable, only the lost instances and volumes are compared.
Findings check_prediction(const History& history, const Prediction& prediction,
                          const std::string& node, Instant before, Instant after);

}  // namespace synod::sim::placement
