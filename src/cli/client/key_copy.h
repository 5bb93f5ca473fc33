// A lost key of secrets is lost secrets, and no backup has it: `synod status` says so once.
//
// Threads  The main thread only.
#pragma once

#include <string>

#include "server/session/session.h"

namespace synod::cli {

// A line for people; empty if they have been told, cannot read the key, or have no secrets.
std::string key_copy_line(Session& session, const Target& target);

}  // namespace synod::cli
