// How long the built-in executor may take to shut down. As in Mesos, its task's kill policy extends
// that time, so a shutdown never cuts the task's grace period short.
#pragma once

#include <algorithm>

#include "orchestration/mesos/v1.h"
#include "platform/base/instant.h"

namespace synod::mesos {

// What the executor keeps for reporting the end of its task.
inline constexpr Duration shutdown_reserve = Duration::seconds(1);

inline Duration shutdown_grace_for(const ::mesos::v1::TaskInfo& task, Duration least) {
  constexpr Duration longest = Duration::seconds(std::int64_t{365} * 86'400);  // sums stay in range
  const Duration grace = Duration::nanos(task.kill_policy().grace_period().nanoseconds());
  return grace > Duration() ? std::max(least, std::min(grace, longest) + shutdown_reserve) : least;
}

}  // namespace synod::mesos
