// `synod run --foreground`: one run, whose output and exit code are ours.
#pragma once

#include <string>

#include "cli/tasks/conversation.h"
#include "server/session/session.h"

namespace synod::cli {

// Of an app that was just made. It is removed once it has ended.
int run_in_foreground(Session& session, const Target& target, const std::string& name);

// Runs the command of an app's held container in a session, and then deletes the app.
int run_attached(Session& session, const Target& target, const std::string& name,
                 ConversationOptions conversation);

}  // namespace synod::cli
