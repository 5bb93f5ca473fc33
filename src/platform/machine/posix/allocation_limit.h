// Keeps fallocate(2) from taking the last space of a file system. It is the only call that fills a
// disk faster than anybody can watch.
//
// Source   seccomp_unotify(2); docs/decisions/agent.md.
// Threads  Starts one that answers the calls, and that ends with the last limited process.
#pragma once

#include <string>

#include "platform/base/result.h"

namespace synod::machine {

// Among the descriptors of a ProcessSpec, which users cannot choose as they can its environment:
// the process is started under the limit, which holds as long as we run. The path is the `file`
// below.
inline constexpr int allocation_limit_descriptor = -1;

// For the calling thread, and the threads and processes that it starts afterwards. `file` is on the
// file system, and all who answer lock `file`.lock. Needs CAP_SYS_ADMIN and Linux 5.9.
Status limit_allocations(const std::string& file);

}  // namespace synod::machine
