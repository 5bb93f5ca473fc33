// Whose turn it is to start: a few at a time, in the order in which they came.
//
// Hundreds of programs that start at once share the processors, and none is up before most of the
// time is over. A few at a time are up one after the other, as fast together.
//
// Invariants  L1 whoever has entered gets his turn, or has left.
//             L2 one that hangs as it starts keeps the others waiting for place_time at most.
// Threads     Confined to the main Lane.
// Memory      An entry per container that waits or starts.
#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include "orchestration/agent/core/types.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::agent {

class StartLine {
 public:
  static constexpr Duration place_time = Duration::seconds(1);

  StartLine(ports::Lane& lane, std::size_t places);

  // `begin` is called when it is its turn: now, if nobody waits and there is a place.
  void enter(const core::ContainerId& container, std::function<void()> begin);
  // It is up, has failed, or is not wanted any more. True if it had not begun.
  bool leave(const core::ContainerId& container);
  std::size_t waiting() const { return waiting_.size(); }

 private:
  void advance();

  struct Waiting {
    core::ContainerId container;
    std::function<void()> begin;
  };

  ports::Lane& lane_;
  const std::size_t places_;
  std::uint64_t last_ = 0;
  std::map<core::ContainerId, std::uint64_t> numbers_;  // of all in the two below
  std::map<std::uint64_t, Waiting> waiting_;
  std::map<std::uint64_t, core::ContainerId> starting_;
  ports::Scope scope_;
};

}  // namespace synod::agent
