// `synod exec`, once its flags are read.
#pragma once

#include <string>

#include "cli/tasks/conversation.h"

namespace synod::cli {

// The command's exit code, or exit_not_run.
int exec_in(Session& session, const Target& target, const std::string& task_name,
            const ConversationOptions& options);

}  // namespace synod::cli
