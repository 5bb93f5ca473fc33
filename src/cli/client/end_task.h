// `synod kill --task`: ends one task of whatever framework.
#pragma once

#include <string>

#include "server/session/session.h"

namespace synod::cli {

// `which`: a task's id, or its name if no other task has it. Waits for its end; the exit code.
int end_task(Session& session, const Target& target, const std::string& which);

// True while it runs, or may: what `synod ps` lists.
bool is_live(const json::Value& task);

}  // namespace synod::cli
