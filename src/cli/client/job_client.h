// Jobs as commands see them: /synod/v1/jobs, and Metronome's API for changes.
#pragma once

#include <string>

#include "cli/client/logs.h"
#include "platform/json/value.h"
#include "server/session/session.h"

namespace synod::cli {

// {"now_ms", "jobs": [...]}; `job` empty: all.
Result<json::Value> ask_jobs(Session& session, const Target& target, const std::string& job);
// One of them; not_found if there is none.
Result<json::Value> find_job(Session& session, const Target& target, const std::string& job);

// {"job", "state", "run", "since_ms", "message"} of each that has failed or is blocked.
json::Value job_problems(Session& session, const Target& target);
// For `synod status`.
std::string job_problem_lines(const json::Value& problems, std::int64_t now_ms);

// The answer to a change; a refusal is an error in its words, with the fields that are wrong.
Result<json::Value> change_jobs(Session& session, const Target& target, const std::string& method,
                                const std::string& path, const json::Value& body);

// Creates or replaces it, with its schedule, through Metronome's API.
Result<json::Value> put_job(Session& session, const Target& target, const std::string& id,
                            const json::Value& job);

// The newest run of a job, whether it is over or not; null if it never ran.
const json::Value& newest_run(const json::Value& job);
// The last task of its newest run that had one; empty if there is no such job.
Launch last_launch(Session& session, const Target& target, const std::string& job);

// Once, also through a failover.
Result<json::Value> start_run(Session& session, const Target& target, const std::string& id,
                              const json::Value& body);
Status enable_schedule(Session& session, const Target& target, const std::string& id,
                       bool is_enabled);

}  // namespace synod::cli
