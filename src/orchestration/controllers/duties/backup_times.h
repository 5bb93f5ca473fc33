// When backups are due, how long they are kept, and how often they are read back.
//
// Purity  Functions of their arguments.
#pragma once

#include <optional>

#include "platform/base/instant.h"
#include "platform/json/value.h"

namespace synod::duties {

// Copies these settings from a request to the record. A field that is absent keeps its value.
Status set_backup_times(json::Value& record, const json::Value& body, WallTime now);
// The first time of the record's cron expression after `after`; nullopt if it has none.
std::optional<WallTime> next_cron_time(const json::Value& record, WallTime after);

}  // namespace synod::duties
