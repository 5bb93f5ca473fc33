// What kept a Lane busy for longest: while one task runs, all others of that Lane wait.
//
// Threads  plain values.
#pragma once

#include <string>

#include "platform/base/instant.h"

namespace synod::ports {

struct Step {
  Duration took;    // by the clock: so long the others waited
  Duration worked;  // of that, on a processor
  std::string what;
};

// For how long a metric looks back, unless it is told.
inline constexpr Duration steps_span = Duration::seconds(60);

struct Steps {
  Step longest;  // by `took`
  Step busiest;  // by `worked`: what a machine with other work does not make longer
};

// Of several Lanes.
inline Steps worst_of(const Steps& a, const Steps& b) {
  return {a.longest.took < b.longest.took ? b.longest : a.longest,
          a.busiest.worked < b.busiest.worked ? b.busiest : a.busiest};
}

}  // namespace synod::ports
