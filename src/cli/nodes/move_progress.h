// Says how many instances have yet to leave an agent, and what they wait for.
#pragma once

#include <set>
#include <string>

#include "server/session/session.h"

namespace synod::cli {

class MoveProgress {
 public:
  MoveProgress(Session& session, const Target& target, const json::Value& agent);

  // Returns the apps that still have an instance there.
  std::set<std::string> tell(const std::set<std::string>& apps);

 private:
  Session& session_;
  const Target& target_;
  const std::string id_;
  const std::string name_;
  std::set<std::string> paused_;
  std::size_t told_ = 0;
  Instant changed_;
};

}  // namespace synod::cli
