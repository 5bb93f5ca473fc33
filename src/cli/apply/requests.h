// The scheduler's routes for files: /synod/v1/plan and /synod/v1/prune.
//
// Errors  invalid_argument: it would reject a definition; the message has the file and line.
#pragma once

#include <string>
#include <vector>

#include "cli/apply/sources.h"
#include "platform/json/value.h"
#include "server/session/session.h"

namespace synod::cli {

// {"steps", "apps"}, in which ensembles and jobs are items of `apps` with a `kind`. `query`:
// "check=true&canary=20".
Result<json::Value> plan_specs(Session& session, const Target& target,
                               const std::vector<Spec>& specs, const std::string& query = "");

// What has left `specs`: a list of {"kind", "id", "action", "why"}. Without `announced` this is a
// dry run. With it only these are removed, so that what others have applied since then stays.
Result<json::Value> prune_set(Session& session, const Target& target, const SetFlags& set,
                              const std::vector<Spec>& specs,
                              const json::Value* announced = nullptr);

// A line for each of those.
std::string prune_lines(const json::Value& pruned, bool is_done);

}  // namespace synod::cli
