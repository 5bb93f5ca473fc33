// Whether the instances that an operation stops could start again. Tasks keep running after a limit
// of their namespace is lowered, a secret is deleted or their node is cordoned, but no new one
// starts.
//
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/controllers/volumes/target.h"

namespace synod::services::volume_ops {

// An instance that has a task, and that an operation stops.
struct Restart {
  std::string app;
  std::string from_agent;
  std::string to_agent;  // empty: any
};

std::vector<Restart> restarts_of(const core::Core& core, const Operation& operation);
// Precondition: the situation has `why_no_secrets`.
Status check_restarts(const Situation& situation, const Operation& operation);

Error not_suspended(const std::string& app, const std::string& why);
std::string why_cordoned(const AgentFacts& agent);

}  // namespace synod::services::volume_ops
