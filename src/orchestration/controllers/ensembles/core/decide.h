// The next step of a managed ensemble.
//
// Invariants  E1 a healthy voter is restarted or removed only while all that remain are healthy.
//             E2 data is deleted only of a member that is no voter, and that no pending
//                reconfiguration makes one.
//             E3 each step is in the record before it is taken, so the next scheduler continues it.
//             E4 without a quorum nothing is changed.
// Source      docs/managed-ensembles.md, docs/decisions/scheduler.md.
// Purity      A function of its arguments.
#pragma once

#include "orchestration/controllers/ensembles/core/types.h"

namespace synod::services::ensembles {

enum class State {
  healthy,      // nothing is left to do
  progressing,  // a change is under way
  pending,      // a member waits for an agent
  degraded,     // a voter is down
  failed,       // there is no quorum
};
const char* to_string(State state);

// At most one of its steps is set.
struct Decision {
  State state = State::progressing;
  std::string message;
  std::optional<Ensemble> store = {};
  std::optional<std::set<MemberId>> reconfigure = {};  // to these voters, from the version seen
  bool erase = false;
};

// For tests of the tests.
enum class PlantedBug {
  none,
  restarts_without_gate,
  removes_without_gate,
  deletes_without_fence,
};

// `stored`: as it is durable.
Decision decide(const Ensemble& stored, const View& view, PlantedBug planted = PlantedBug::none);

// Whether its members are to run: founders start only when all of them know each other.
bool may_start(const Ensemble& ensemble);

}  // namespace synod::services::ensembles
