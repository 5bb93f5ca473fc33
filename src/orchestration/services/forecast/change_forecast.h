// Where the instances that a change starts would be placed. As in the scheduler, its apps take
// turns, an instance each.
//
// Purity  Same calls, same answers. The core may change between steps.
// Memory  Borrows the core.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "orchestration/services/forecast/snapshot.h"

namespace synod::services::forecast {

struct AppForecast {
  std::map<std::string, std::uint32_t> placed;  // by the agent's name
  std::uint32_t unplaced = 0;
  std::string reason;        // of the first that fits nowhere
  bool stops_early = false;  // an old instance must stop to make room for its replacement
};

class ChangeForecast {
 public:
  ChangeForecast(const core::Core& core, const Snapshot& snapshot, std::vector<core::App> apps);

  // Does a little. False: it is complete.
  bool step();
  // Null if the change does not have the app.
  const AppForecast* of(const std::string& app) const;

 private:
  struct Start {
    std::uint32_t index = 0;  // of the instance; 0: a new one of a global app
    std::string agent_id;     // of a global app
  };
  struct Changed {
    core::App app;
    std::deque<Start> starts = {};
    placement::Peers peers = {};
    AppForecast forecast = {};
  };

  // Null if there is none of that name.
  const core::Core::Entry* entry_of(const Changed& changed) const;
  void prepare(Changed* changed);
  void prepare_global(Changed* changed);
  placement::Request request_of(const Changed& changed, const core::Instance& instance,
                                const Start& start) const;
  void start_next(Changed* changed);

  const core::Core& core_;
  placement::DryRun run_;
  std::vector<Changed> apps_;  // by name
  std::size_t prepared_ = 0;
  std::deque<std::size_t> line_;
  std::map<std::string, std::string> group_agents_;  // of colocated apps
};

// "capacity on a1, a2", or why there is none.
std::string to_text(const AppForecast& forecast);

}  // namespace synod::services::forecast
