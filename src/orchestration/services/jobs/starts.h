// When a schedule wants runs, in UTC.
//
// Where clocks are put forward, what was wanted in the hour that is left out starts when it ends,
// once. Where they are put back, what was wanted in the hour that comes twice starts the first time
// only. Schedules of every so many minutes or hours (Cron::is_interval) follow the clock on the
// wall instead: nothing in the hour that is left out, and again in the one that comes again.
//
// Source   cron(8) of Debian.
// Threads  plain functions.
#pragma once

#include <optional>

#include "orchestration/services/jobs/cron.h"
#include "orchestration/services/jobs/zone.h"
#include "platform/base/instant.h"

namespace synod::services::jobs {

// The first start after `after`; nullopt: never again.
std::optional<WallTime> next_start(const Cron& cron, const Zone& zone, WallTime after);

}  // namespace synod::services::jobs
