// The steps by which `up` takes a service's anonymous volumes to the agent of its next version.
//
// Source  docs/decisions/compose.md.
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/controllers/projects/core/operation.h"

namespace synod::projects {

void add_move_steps(Operation* operation);
bool is_move(const Step& step);

// next_call() and advance() of these steps. After a failure the stopped services start again.
Call move_call(const Step& step);
bool advance_move(Operation* operation, int status, const json::Value& body);

}  // namespace synod::projects
