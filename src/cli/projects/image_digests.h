// Which digest each service of a project runs. Its image is pulled before anything is changed.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "cli/apps/change.h"
#include "cli/projects/survey.h"

namespace synod::cli {

enum class Pulls : std::uint8_t {
  changed,  // `apply`: a deployed service keeps its digest while its `image` is the same
  missing,  // `compose up`: it follows the tag that its agent has
  always,   // `compose pull`, `up --pull always`: the registry must answer
};

using Digests = std::map<std::string, std::string>;  // by service

// Of the deployed services whose `image` has not changed.
Digests deployed_digests(const OpenProject& open, const Survey& survey);

// Pulls the images of the services in `translation` where they will run. A stack and
// `pull_policy: always` ask the registry. Returns `site.digests` with what has changed.
// `stops_first`: services stop before the deployment, so no pull may be left to the scheduler.
Result<Digests> resolve_images(Session& session, const Target& target, const OpenProject& open,
                               const Survey& survey, const compose::Site& site,
                               const compose::Translation& translation, Pulls pulls,
                               bool stops_first, const ChangeOptions& options);

}  // namespace synod::cli
