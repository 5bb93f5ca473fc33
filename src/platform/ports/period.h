// Periodic timers that wake together.
#pragma once

#include "platform/ports/lane.h"

namespace synod::ports {

// The delay until the clock's next multiple of `period`. Timers whose periods divide each other
// then share a wake-up, in all processes of the machine.
inline Duration until_next(const Lane& lane, Duration period) {
  return period - Duration::nanos((lane.now() - Instant()).nanos() % period.nanos());
}

}  // namespace synod::ports
