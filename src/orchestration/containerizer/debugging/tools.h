// The command lines of connect_command and debug_command.
#pragma once

#include "orchestration/containerizer/session.h"

namespace synod::containerizer {

// `words`: as the caller has sent them. For a container the result is to be run as root, and else
// like any other command beside the task.
Result<std::vector<std::string>> tool_arguments(const Options& options, const Request& task,
                                                const Plan& plan, const SessionWish& session,
                                                const std::vector<std::string>& words);

}  // namespace synod::containerizer
