// One thread of control, as an interface: tasks in order, timers, clocks, log, entropy.
//
// Every object of ours belongs to one Lane: it is constructed, called and destroyed there, and
// every callback it gave to a port comes back there. No callback runs before the call that took it
// returns. In production (machine) a Lane is a thread with an event loop; in simulation (sim) all
// Lanes share one thread and the seed draws their order. Code must not care which.
//
// Threads  try_post and post may be called from any Lane, everything else only from the Lane.
// Memory   A Lane outlives every object that belongs to it. A task that was posted and never ran
//          (the Lane ended) is destroyed, unrun.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "platform/base/instant.h"
#include "platform/base/log.h"
#include "platform/base/strong_id.h"
#include "platform/base/unique_function.h"
#include "platform/ports/steps.h"

namespace synod::ports {

class Entropy;

using Task = UniqueFunction<void()>;
using TimerId = StrongId<struct TimerIdTag, std::uint64_t>;  // 0 is no timer

class Lane {
 public:
  virtual ~Lane() = default;

  // Runs the task later on this Lane, after all that was posted before it. False, and the task is
  // dropped, if limits::lane_tasks_max tasks wait already or the Lane has ended: the caller must
  // have an answer for that.
  [[nodiscard]] virtual bool try_post(Task task) = 0;
  // Like try_post, in the same queue, but never rejected for lack of room: for tasks that must not
  // be lost and whose number the caller bounds. Dropped only if the Lane has ended. A Lane whose
  // queue is bounded overrides this.
  virtual void post(Task task) { static_cast<void>(try_post(std::move(task))); }

  // Runs the task at the first turn at or after now() + delay. A delay <= 0 means the next turn.
  virtual TimerId after(Duration delay, Task task) = 0;
  // Nothing happens if it ran or was cancelled already. The task is destroyed before this returns.
  virtual void cancel(TimerId timer) = 0;

  // Monotonic, counts suspended time too; constant within one turn is allowed.
  virtual Instant now() const = 0;
  virtual WallTime wall() const = 0;

  virtual Log& log() = 0;
  virtual Entropy& entropy() = 0;

  // What the task that runs now is about, for steps(): "GET /v2/apps". Copied; the first word for a
  // task counts.
  virtual void working_on(std::string_view what) { static_cast<void>(what); }
  // What kept others waiting for longest in the last `span`; nothing where nobody measures.
  virtual Steps steps(Duration span) const {
    static_cast<void>(span);
    return {};
  }
};

}  // namespace synod::ports
