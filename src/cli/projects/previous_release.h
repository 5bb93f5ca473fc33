// Plans a project in the client, for an app scheduler of 0.7.0 or one that declines to.
#pragma once

#include "cli/projects/survey.h"

namespace synod::cli {

Result<projects::Plan> plan_in_client(Session& session, const Target& target,
                                      const OpenProject& open, const Survey& survey,
                                      const projects::PlanRequest& request);

// Those that 0.7.0 would ignore without a word.
Status reject_newer_keys(const compose::Translation& translation);

}  // namespace synod::cli
