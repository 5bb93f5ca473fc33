// Settings that hold for one run of a job: environment variables, CPUs and memory.
//
// Threads  plain functions.
#pragma once

#include <string>

#include "orchestration/services/metronome/job_json.h"

namespace synod::services {

// Adds a fault for all that cannot be overridden, or that the run would be rejected for.
void check_overrides(const jobs::Job& job, const json::Value& overrides, JobFaults* faults);

// Whether the job's record has room for these beside those of its active runs.
bool has_room_for_overrides(const jobs::Record& record, const std::string& overrides);

// The job as one run sees it. `overrides`: JSON that passed the check, or empty.
jobs::Job with_overrides(jobs::Job job, const std::string& overrides);

}  // namespace synod::services
