// `apply`, `plan` and `validate` of a Compose project. Each returns the exit code of its command.
#pragma once

#include <set>
#include <string>

#include "cli/apps/change.h"
#include "cli/projects/image_digests.h"
#include "cli/projects/project.h"

namespace synod::cli {

// Where `synod compose up` differs from `apply`.
struct DeployChoices {
  enum class Builds { always, if_missing, never };

  std::set<std::string> services;   // empty: all
  std::set<std::string> recreated;  // even if they are unchanged
  Builds builds = Builds::always;
  Pulls pulls = Pulls::changed;
  // Scripts rely on `apply` to run an unchanged migration only once.
  bool reruns_completed = false;
  bool no_dependencies = false;       // they do not wait for other services either
  bool renews_volumes = false;        // the anonymous ones of all that are replaced
  std::string* unfollowed = nullptr;  // gets the ID of the deployment, which is then not waited for
};

// Checks everything, pulls, builds, stores the secrets, and submits all apps as one deployment.
int deploy_project(Session& session, const Target& target, const OpenProject& open,
                   ChangeOptions options, const DeployChoices& choices = {});
// Pulls the images of `services` again, and changes no app. Empty: all.
Status pull_project(Session& session, const Target& target, const OpenProject& open,
                    const std::set<std::string>& services, bool ignores_buildable);
int plan_project(Session& session, const Target& target, const OpenProject& open, bool as_json);
int validate_project(const ProjectFlags& flags, bool as_json);

}  // namespace synod::cli
