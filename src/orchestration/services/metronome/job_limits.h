// Jobs that users send. They may hold so much (platform/base/input_limits.h): that is counted
// before anything is read. What is stored was accepted once, and is read without asking here.
//
// Threads  plain functions.
#pragma once

#include <optional>
#include <string>

#include "orchestration/services/metronome/job_json.h"

namespace synod::services {

// The result counts if there is no fault.
jobs::Job job_of_user(const json::Value& json, const CheckZone& check_zone, JobFaults* faults);
jobs::Schedule schedule_of_user(const json::Value& json, const CheckZone& check_zone,
                                JobFaults* faults);
// What is to be said if its record would take too much; else nullopt.
std::optional<std::string> too_large(const jobs::Job& job);
void check_limits(const jobs::Schedule& schedule, const std::string& path, JobFaults* faults);
// `why` its schedule rests, if somebody says it.
void check_pause(const jobs::Job& job, const std::string& why, JobFaults* faults);

}  // namespace synod::services
