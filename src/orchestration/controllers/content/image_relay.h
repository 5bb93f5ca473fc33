// Finds an image on another node for a task whose registry is down.
//
// Source   docs/decisions/agent.md.
// Threads  Confined to its Lane.
// Cost     One request a second to each agent whose container is slow to start, up to a limit.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "orchestration/controllers/content/keeper.h"

namespace synod::content {

class ImageRelay {
 public:
  ImageRelay(ports::Lane& lane, const services::core::Core& core, Keeper& keeper)
      : lane_(lane), core_(core), keeper_(keeper) {}

  // It may have new tasks.
  void watch(const services::core::App& app);

 private:
  using Request = std::pair<std::string, Reference>;  // an agent, and the key of an image

  void tick();
  void poll(const std::string& agent, const std::set<std::string>& namespaces);
  void search(const Request& request);
  void ask_next(const Request& request);
  void conclude(const Request& request, const std::string& object);

  ports::Lane& lane_;
  const services::core::Core& core_;
  Keeper& keeper_;
  std::set<std::string> apps_;       // a tick is due while there are any
  std::set<std::string> launching_;  // tasks, at the last tick
  std::set<std::string> polled_;     // agents that have not answered yet
  std::string last_polled_;
  std::map<Request, std::vector<std::string>> searches_;  // with the agents that are left to ask
  ports::Scope scope_;
};

}  // namespace synod::content
