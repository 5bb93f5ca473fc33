// What a change of a job does to its schedule, beyond what it says.
#pragma once

#include "orchestration/services/jobs/types.h"
#include "platform/http/message.h"
#include "platform/json/value.h"

namespace synod::services {

// An operator's pause survives a file that does not set `enabled`. `before`: null if the job is
// new.
void keep_pause(const jobs::Record* before, const json::Value& file, jobs::Job* job);

// Why this expression is rejected in a new schedule; "" if it is not. A stored one keeps its
// meaning, which is that of a + before its day of the week.
std::string wrong_with_days(std::string_view cron);

// As fields of the response.
http::Headers schedule_warnings(const jobs::Record* before, const jobs::Job& job,
                                bool is_from_file);

}  // namespace synod::services
