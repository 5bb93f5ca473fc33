// How `synod join --coordinator` gets a server number and then a vote. Each step is a
// reconfiguration that is conditional on the membership it was planned from, so that any number of
// machines can join at once, and a join that was interrupted can be repeated
// (docs/decisions/consensus.md).
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "server/calls/ensemble.h"
#include "server/processes/join_plan.h"
#include "server/session/session.h"

namespace synod::cli {

class JoiningMember {
 public:
  // This machine's plan, given the members.
  using Planner = std::function<JoinPlan(const coordinator::ZooConfig&)>;

  JoiningMember(Session& session, std::string zk, std::string auth, Planner planner);

  // The plan whose number is now this machine's.
  Result<JoinPlan> reserve();
  // Gives the number back; for a server that was not started.
  Status release();
  // Once the server has caught up.
  Status promote(const JoinPlan& started);

 private:
  // True when it is done; else it is called again with the members as they are then.
  using Attempt = std::function<Result<bool>(Ensemble&, const JoinPlan&, std::int64_t version)>;
  Status repeat(const Attempt& attempt, const char* timeout_message);

  Session& session_;
  std::string zk_;
  std::string auth_;
  Planner planner_;
};

}  // namespace synod::cli
