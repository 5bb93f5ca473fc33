// Instances whose agent is lost: when their task has certainly stopped, and when they start
// elsewhere with empty volumes.
//
// No timer decides that, because the agent may have returned unheard. The timer only asks the
// master, whose answer has the age of the agent's leases.
//
// Source  docs/decisions/3240-leases-are-counted-by-the-master.md.
#pragma once

#include "orchestration/services/core/core.h"

namespace synod::services::core {

// Its task may still run on a lost agent, and the master will tell when it no longer can.
bool awaits_fence(const App& app, const Instance& instance);
// It is no longer wanted, but whatever follows it must not start yet.
bool holds_place(const Core::Entry& entry, const Instance& instance);
// When the master is to be asked about its home; Instant::max(): there is no need.
Instant plan_question(const Core::Entry& entry, Instance& instance);

class LostNodes {
 public:
  LostNodes(Core& core, Effects& effects) : core_(core), effects_(effects) {}

  // The instance's task has just ended by this update, which may only mean that it is lost.
  void begin_doubt(Core::Entry& entry, Instance& instance, const Update& event);
  // The time of plan_question() has come.
  void ask(Core::Entry& entry, Instance& instance, Instant now);
  // A terminal update of a task that no instance has. False: it is none of its business.
  bool hear(const Update& event);

 private:
  void end_doubt(Core::Entry& entry, Instance& instance, const Update& event);
  bool hear_of_home(const Update& event);
  void ask_within(Duration wait, Core::Entry& entry, Instance& instance, Instant now);

  Core& core_;
  Effects& effects_;
};

}  // namespace synod::services::core
