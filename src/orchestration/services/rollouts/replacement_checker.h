// Answers Core::unchecked() from a current snapshot of the agents, and from the rules of access.
//
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <utility>

#include "orchestration/rights/doors.h"
#include "orchestration/services/forecast/snapshot.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::services {

class ReplacementChecker {
 public:
  struct Callbacks {
    forecast::SnapshotSource snapshots;
    std::function<void(const core::Event&)> submit;
    std::function<bool()> may_act;  // it leads, and is subscribed
  };

  ReplacementChecker(ports::Lane& lane, const core::Core& core, const rights::Doors& rules,
                     Callbacks callbacks)
      : lane_(lane), core_(core), rules_(rules), callbacks_(std::move(callbacks)) {}

  // After each step of the core.
  void look();

 private:
  void begin();
  void answer(const forecast::Snapshot& snapshot, const core::Core::Unchecked& asked);

  ports::Lane& lane_;
  const core::Core& core_;
  const rights::Doors& rules_;
  Callbacks callbacks_;
  bool is_busy_ = false;
  Instant not_before_;
  ports::Scope scope_;
};

}  // namespace synod::services
