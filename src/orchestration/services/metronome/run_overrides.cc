#include "orchestration/services/metronome/run_overrides.h"

#include "orchestration/services/metronome/run_app.h"
#include "platform/base/input_limits.h"

namespace synod::services {

void check_overrides(const jobs::Job& job, const json::Value& overrides, JobFaults* faults) {
  if (!overrides.is_object()) {
    faults->push_back({"/overrides", "must be an object"});
  }
  for (const auto& [name, value] : overrides.members()) {
    if (name == "env" ? !value.is_object() : !value.is_number()) {
      faults->push_back({"/overrides/" + name, "only cpus, mem (numbers) and env (an object)"});
    } else if (name != "env" && name != "cpus" && name != "mem") {
      faults->push_back({"/overrides/" + name, "cannot be overridden"});
    }
  }
  const auto& variables = overrides["env"].members();
  if (variables.size() > limits::app_variables.value) {
    faults->push_back({"/overrides/env", limits::past(limits::app_variables)});
    return;
  }
  for (const auto& [name, value] : variables) {
    if (!value.is_string()) {
      faults->push_back({"/overrides/env/" + name, "must be a string"});
    }
  }
  if (faults->empty()) {
    const jobs::Job changed = with_overrides(job, json::to_string(overrides));
    app_of_run(json::parse(changed.run).value_or({}), "job", faults);
    check_run_limits(changed, faults);
  }
}

bool has_room_for_overrides(const jobs::Record& record, const std::string& overrides) {
  std::size_t size = record.job.run.size() + overrides.size();
  for (const jobs::Run& run : record.runs) {
    size += run.overrides.size();
  }
  return size <= limits::job_size.value;
}

jobs::Job with_overrides(jobs::Job job, const std::string& overrides) {
  if (overrides.empty()) {
    return job;
  }
  const json::Value given = json::parse(overrides).value_or({});
  json::Value run = json::parse(job.run).value_or(json::Value::object());
  json::Value env = run["env"].is_object() ? run["env"] : json::Value::object();
  for (const auto& [name, value] : given["env"].members()) {
    env.set(name, value);
  }
  for (const auto& [name, value] : given.members()) {
    run.set(name, name == "env" ? env : value);
  }
  job.run = json::to_string(run);
  return job;
}

}  // namespace synod::services
