// What other commands tell of a job.
#pragma once

#include <string>

#include "server/session/session.h"

namespace synod::cli {

// As `synod job show` and `synod job history`; the exit code.
int show_job(Session& session, const Target& target, const std::string& name, bool as_json);
int show_job_history(Session& session, const Target& target, const std::string& name, bool as_json);

}  // namespace synod::cli
