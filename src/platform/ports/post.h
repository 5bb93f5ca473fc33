// A task for another Lane that must not be lost to a queue that is full just now.
#pragma once

#include <functional>
#include <utility>

#include "platform/ports/lane.h"

namespace synod::ports {

// Runs the task on `to`; while its queue is full, tries again from `from`, the Lane of the caller.
inline void post_surely(Lane& from, Lane& to, std::function<void()> task) {
  if (!to.try_post(task)) {
    from.after(Duration::millis(1),
               [&from, &to, task = std::move(task)] { post_surely(from, to, task); });
  }
}

}  // namespace synod::ports
