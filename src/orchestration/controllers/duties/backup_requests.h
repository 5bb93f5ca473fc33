// What users ask a node to do with the repository: list, restore or verify. They never see its
// password.
//
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/controllers/duties/core/backup_schedule.h"
#include "platform/access/pass.h"
#include "platform/json/value.h"

namespace synod::duties {

// Queues the job, unless one has the request's `id` already.
Status add_requested_job(BackupSchedule& schedule, const json::Value& body,
                         const access::Pass& pass, WallTime now);
// Whether the caller could have requested it, and so may read its result.
bool may_follow_job(const BackupJob& job, const access::Pass& pass);

}  // namespace synod::duties
