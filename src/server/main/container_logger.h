// `--container_logger` and `--modules`, as agents of Mesos have them, for the one logger that is
// built in.
//
// Source  Mesos 1.11, docs/logging.md, docs/modules.md.
#pragma once

#include <string>

#include "orchestration/containerizer/rotation.h"
#include "platform/base/result.h"

namespace synod::cli {

// `modules` is JSON or empty. invalid_argument, unsupported: what of it cannot be had, by name.
Result<containerizer::RotationOptions> rotation_from(const std::string& logger,
                                                     const std::string& modules);

}  // namespace synod::cli
