// Jobs as JSON: as users of Metronome write and read them, and as they are stored.
//
// Source   Metronome's api/v1/models and its JSON schemas; docs/formats/services.md.
// Errors   Whoever writes a job hears of each field that cannot be honoured, by its path. A record
//          that cannot be read is malformed or unsupported.
// Threads  plain functions.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "orchestration/services/jobs/core.h"
#include "platform/base/result.h"
#include "platform/json/value.h"

namespace synod::services {

struct JobFault {
  std::string path;  // "/run/cpus"
  std::string text;
  bool is_unknown_field = false;
};
using JobFaults = std::vector<JobFault>;

// What `zone` says of a time zone's name: empty, or what is wrong with it.
using CheckZone = std::function<std::string(const std::string& zone)>;

// A job with its schedules, as /v0/scheduled-jobs takes it. The result counts if there is no fault.
jobs::Job job_from_json(const json::Value& json, const CheckZone& check_zone, JobFaults* faults);
jobs::Schedule schedule_from_json(const json::Value& json, const std::string& path,
                                  const CheckZone& check_zone, JobFaults* faults);

// Without its schedules.
json::Value job_to_json(const jobs::Job& job);
// `next`: its next start; 0: none.
json::Value schedule_to_json(const jobs::Schedule& schedule, WallTime next);
json::Value run_to_json(const jobs::Run& run, const std::string& job);
json::Value history_to_json(const jobs::History& history, bool with_runs);

std::string job_record_to_json(const jobs::Record& record);
Result<jobs::Record> job_record_from_json(const std::string& text);
// What our own commands read: the record, and what follows from it.
json::Value job_for_commands(const jobs::Record& record, WallTime next);

}  // namespace synod::services
