#include "orchestration/services/metronome/job_limits.h"

#include "orchestration/services/metronome/run_app.h"
#include "orchestration/services/spec/app_limits.h"
#include "orchestration/services/spec/field_types.h"

namespace synod::services {
namespace {

using Json = json::Value;

void count_run(const Json& run, JobFaults* faults) {
  keep_to(limits::app_arguments, run["args"].items().size(), "/run/args", faults);
  keep_to(limits::app_variables, run["env"].members().size(), "/run/env", faults);
  keep_to(limits::app_files, run["artifacts"].items().size(), "/run/artifacts", faults);
  keep_to(limits::app_constraints, run["placement"]["constraints"].items().size(),
          "/run/placement/constraints", faults);
}

// What of a schedule has limits.
jobs::Schedule named_by(const Json& schedule) {
  jobs::Schedule named;
  named.id = std::string(schedule["id"].as_string());
  named.cron = std::string(schedule["cron"].as_string());
  return named;
}

// As answers embed it.
bool is_told(std::string_view name) {
  return name == "activeRuns" || name == "history" || name == "historySummary";
}

void count_job(const Json& json, JobFaults* faults) {
  keep_to(limits::job_name, json["id"].as_string().size(), "/id", faults);
  keep_to(limits::job_labels, json["labels"].members().size(), "/labels", faults);
  keep_to(limits::job_dependencies, json["dependencies"].items().size(), "/dependencies", faults);
  if (const auto& schedules = json["schedules"].items(); !schedules.empty()) {
    check_limits(named_by(schedules.front()), "/schedules(0)", faults);
  }
  count_run(json["run"], faults);
  if (faults->empty()) {
    keep_to(limits::job_values, values_in(json, limits::job_values.value, is_told), "", faults);
  }
}

}  // namespace

jobs::Job job_of_user(const Json& json, const CheckZone& check_zone, JobFaults* faults) {
  jobs::Job job;
  count_job(json, faults);
  if (faults->empty()) {
    job = job_from_json(json, check_zone, faults);
  }
  if (faults->empty()) {
    Faults found;
    check_job_types(json, &found);
    for (const Fault& fault : found) {
      faults->push_back({fault.path, fault.text, fault.is_unknown_field});
      if (!fault.allowed.empty()) {
        faults->push_back({fault.path, "must be one of " + fault.allowed});
      }
    }
  }
  if (faults->empty()) {
    check_run_limits(job, faults);
  }
  return job;
}

jobs::Schedule schedule_of_user(const Json& json, const CheckZone& check_zone, JobFaults* faults) {
  check_limits(named_by(json), "", faults);
  keep_to(limits::job_values, values_in(json, limits::job_values.value), "", faults);
  return faults->empty() ? schedule_from_json(json, "", check_zone, faults) : jobs::Schedule();
}

std::optional<std::string> too_large(const jobs::Job& job) {
  jobs::Record record;
  record.job = job;
  return job_record_to_json(record).size() > limits::job_size.value
             ? std::optional(limits::past(limits::job_size))
             : std::nullopt;
}

void check_limits(const jobs::Schedule& schedule, const std::string& path, JobFaults* faults) {
  keep_to(limits::schedule_name, schedule.id.size(), path + "/id", faults);
  keep_to(limits::schedule_size, schedule.cron.size(), path + "/cron", faults);
}

void check_pause(const jobs::Job& job, const std::string& why, JobFaults* faults) {
  if (!why.empty() && (!job.schedule || job.schedule->enabled)) {
    faults->push_back({"/because", "is valid only for a paused schedule"});
  }
  keep_to(limits::pause_reason, why.size(), "/because", faults);
}

}  // namespace synod::services
