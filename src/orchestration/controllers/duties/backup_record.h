// The record of scheduled backups.
//
// Source  docs/formats/operations.md.
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/controllers/duties/core/backup_schedule.h"
#include "platform/json/value.h"

namespace synod::duties {

inline constexpr char backups_name[] = "backups";

const char* name_of(BackupJob::Kind kind);
const char* name_of(BackupJob::State state);
// Also of one that a node has planned.
BackupJob job_from(const json::Value& record);

BackupSchedule schedule_from(const json::Value& record);
// The record keeps its other fields.
json::Value with_schedule(json::Value record, const BackupSchedule& schedule);
// For a restored cluster, whose empty volumes must not become the newest backups.
json::Value paused_record(json::Value record);

}  // namespace synod::duties
