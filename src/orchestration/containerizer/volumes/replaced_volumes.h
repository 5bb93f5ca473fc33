// A mount that is added to an app can hide a path at which the instance has kept data in an
// anonymous volume. An empty named volume at that very path starts as a copy of the data. With any
// other empty mount, the task does not start.
//
// Source  docs/decisions/volumes.md.
#pragma once

#include <string>
#include <vector>

#include "orchestration/containerizer/plan.h"
#include "orchestration/mesos/volume_labels.h"
#include "platform/json/value.h"

namespace synod::containerizer {

// Shell for a container's `prepare`.
struct ReplacedVolumes {
  std::string before_filling;
  std::string after_mounting;
  // For the task's report: each VOLUME that lies below a mount. The scheduler knows only the
  // checksums of their paths.
  std::vector<std::string> hidden;
};

// `declared`: the Volumes of the image's configuration.
ReplacedVolumes replaced_volumes(const Options& options, const json::Value& declared,
                                 const mesos::VolumeLabels& labels, const Container& container);

}  // namespace synod::containerizer
