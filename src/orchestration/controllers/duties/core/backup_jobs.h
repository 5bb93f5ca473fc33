// The jobs of a backup schedule: each has its own node, deadline and result.
//
// Invariants  J1 Only listings run beside pruning. It makes way for a restore.
//             J2 In a namespace one job at a time suspends instances, since separate apps may form
//                a quorum. A restore has its namespaces to itself.
//             J3 A job is started once. If its agent restarts or is lost, it has failed.
// Purity      Functions of their arguments.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "orchestration/controllers/duties/core/backup_schedule.h"

namespace synod::duties {

// Its path, and its others.
std::vector<std::string> apps_of(const BackupJob& job);
// Its id is then `schedule.last_job`. A job of the schedule is not queued twice.
void add_job(BackupSchedule& schedule, BackupJob job, WallTime now);
void end_jobs(BackupSchedule& schedule, const BackupView& view);
void start_jobs(BackupSchedule& schedule, const BackupView& view);
// Those of the schedule. What users have requested continues.
void cancel_jobs(BackupSchedule& schedule, const BackupView& view);

// The oldest that has not ended; nullptr: none.
const BackupJob* find_job(const BackupSchedule& schedule, BackupJob::Kind kind,
                          const std::string& app = "");
// How many runs have ended together with their jobs.
std::int64_t finished_runs(const BackupSchedule& schedule);
// The host names whose locks in the repository belong to no process any more.
std::vector<std::string> abandoned_locks(const BackupSchedule& schedule, WallTime now);

}  // namespace synod::duties
