// `apply`, `plan` and `validate` of a Compose project. Each returns the exit code of its command.
#pragma once

#include "cli/apps/change.h"
#include "cli/compose/project.h"

namespace synod::cli {

// Checks everything, builds, stores the secrets, and submits all apps as one deployment.
int deploy_project(Session& session, const Target& target, const OpenProject& open,
                   ChangeOptions options);
int plan_project(Session& session, const Target& target, const OpenProject& open, bool as_json);
int validate_project(const ProjectFlags& flags, bool as_json);

}  // namespace synod::cli
