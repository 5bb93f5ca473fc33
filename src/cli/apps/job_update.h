// How the flags of `synod job run` apply to a job that exists.
#pragma once

#include <set>
#include <string>

#include "platform/json/value.h"

namespace synod::cli {

// `typed`: the job as the command line describes it, defaults included. `given`: the names of the
// flags that were typed.

// The stored job with what the command line names; all else is kept.
json::Value updated_job(json::Value stored, const json::Value& typed,
                        const std::set<std::string>& given);

// "run.cmd, run.mem"; empty if the two are the same.
std::string changed_job_fields(const json::Value& before, const json::Value& after);

// What holds for one run; an empty object if nothing does.
json::Value run_overrides(const json::Value& typed, const std::set<std::string>& given);

}  // namespace synod::cli
