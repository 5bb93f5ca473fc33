// What `down` asks for, by a project's file.
//
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/compose/volume_names.h"
#include "orchestration/controllers/projects/core/operation.h"

namespace synod::projects {

struct DownChoices {
  Names services = {};  // empty: all
  bool removes_orphans = false;
  bool removes_volumes = false;
  bool spares_profiles = false;
  Names abandoned = {};  // one-offs whose `run` was killed
};

struct Removal {
  Request request;
  std::vector<std::string> notes = {};  // of what is kept
};

Removal plan_down(compose::Project file, const std::string& group, const DownChoices& choices,
                  const compose::VolumeFacts& facts);

// Paths. External configs are secrets too.
Names secrets_in(const compose::Project& file, const std::string& group, bool external);

}  // namespace synod::projects
