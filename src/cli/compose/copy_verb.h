// What `synod cp` shares with `synod compose cp`.
#pragma once

#include <string>

#include "server/session/session.h"

namespace synod::cli {

// As the task's user. `uploads`: `to` is the path in the task, and else `from`.
Status copy_with_task(const TargetOptions& cluster, const std::string& task, bool uploads,
                      const std::string& from, const std::string& to);

}  // namespace synod::cli
