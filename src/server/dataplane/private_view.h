// What a task without an image sees of its machine: only its own user's processes, and that user's
// own temporary directories.
//
// Source   containerizer::add_private_view decides it.
// Threads  Only while the process has one.
#pragma once

#include <vector>

#include "platform/base/result.h"
#include "platform/machine/posix/descriptor.h"

namespace synod::cli {

// The result must stay open while the task runs. An agent that may not mount at all, as in a
// container, gets a warning and no error.
Result<std::vector<machine::Descriptor>> enter_private_view();

}  // namespace synod::cli
