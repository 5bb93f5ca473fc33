// What an agent settles about its work directory before anything else uses it.
#pragma once

#include <string>

#include "platform/base/result.h"
#include "platform/ports/disk.h"

namespace synod::agent {
struct Options;
}

namespace synod::cli {

inline constexpr char task_hardening_help[] =
    "on or off: seccomp and the other restrictions of docs/task-isolation.md. Remembered in "
    "work_dir; at first on, or off if an earlier release created work_dir";

// Closes its directories to other users, declares those that tasks write as untrusted, and
// completes `task_hardening` and `fetcher_cache_directory`. `hardening`: the flag's text.
Status prepare_work_dir(ports::Disk& disk, const std::string& hardening, agent::Options* options);

}  // namespace synod::cli
