// `synod run --foreground`: one run, whose output and exit code are ours.
#pragma once

#include <string>

#include "server/session/session.h"

namespace synod::cli {

// Of an app that was just made. It is removed once it has ended.
int run_in_foreground(Session& session, const Target& target, const std::string& name);

}  // namespace synod::cli
