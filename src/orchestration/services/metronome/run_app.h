// Runs of jobs as apps: what an app must be to carry one, and what it looks like from there.
//
// A job's `run` becomes the JSON of an app first, so that whatever apps can do (images, volumes,
// constraints, ...) runs can do as well, and what they cannot is refused in the same words.
//
// Threads  plain functions.
#pragma once

#include <string>

#include "orchestration/services/core/core.h"
#include "orchestration/services/metronome/job_json.h"
#include "platform/json/value.h"

namespace synod::services {

// The app that runs once what Metronome's `run` says. Faults have paths below /run.
core::App app_of_run(const json::Value& run, const std::string& name, JobFaults* faults);
// The same of a job that was accepted.
core::App app_of_run(const jobs::Job& job, const std::string& name);

// What its run may not hold (app_limits.h), with paths below /run.
void check_run_limits(const jobs::Job& job, JobFaults* faults);

// nullptr: there is no such app.
jobs::Seen seen_from(const core::Core::Entry* app);

}  // namespace synod::services
