// Where the instances that a change starts would be placed. As in the scheduler, higher
// priorities go first and may preempt, and apps of one priority take turns, an instance each.
//
// Purity  Same calls, same answers. The core may change between steps.
// Memory  Borrows the core.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/services/core/eviction/rule.h"
#include "orchestration/services/forecast/snapshot.h"

namespace synod::services::forecast {

// An instance of another app that would be preempted.
struct Victim {
  std::string app;
  std::string name;  // "web.2", or "a run of report"
  std::string agent_name;
  placement::Harm harm = placement::Harm::none;
};

struct AppForecast {
  std::map<std::string, std::uint32_t> placed;  // by the agent's name
  std::uint32_t unplaced = 0;
  std::vector<Victim> victims;
  std::string reason;        // of the first that fits nowhere
  bool stops_early = false;  // an old instance must stop to make room for its replacement
};

class ChangeForecast {
 public:
  ChangeForecast(const core::Core& core, const Snapshot& snapshot, std::vector<core::App> apps);
  // Of the apps that a drain moves off this agent.
  static ChangeForecast of_drain(const core::Core& core, Snapshot snapshot,
                                 const std::string& agent_id);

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
    bool may_preempt = true;  // false once that was of no use
  };
  // For the victims of one instance, a node a step.
  struct Search {
    Changed* changed = nullptr;
    std::uint32_t index = 0;
    placement::Request request;
    std::size_t next = 0;  // node
    std::optional<placement::Preemption> best = {};
    core::Purpose purpose = core::Purpose::required;
  };

  // Null if there is none of that name.
  const Changed* find(const std::string& app) const;
  const core::Core::Entry* entry_of(const Changed& changed) const;
  void prepare(Changed* changed);
  void prepare_global(Changed* changed);
  placement::Request request_of(const Changed& changed, const core::Instance& instance,
                                const Start& start) const;
  void start_next(Changed* changed);
  const std::vector<placement::Candidate>& candidates_on(const std::string& agent_id);
  void continue_search(Search* search);
  void end_search(const Search& search);
  // `node` is null if the instance fits nowhere.
  void record(Changed* changed, const placement::Request& request, const placement::Node* node);

  const core::Core& core_;
  placement::DryRun run_;
  std::vector<Changed> apps_;  // by name
  std::size_t prepared_ = 0;
  std::multimap<std::uint32_t, std::size_t, std::greater<>> line_;  // by priority
  std::uint32_t lowest_ = UINT32_MAX;                               // priority of all apps
  std::string drained_;                                             // an agent
  std::optional<Search> search_;
  core::EvictionBudget budget_;
  std::map<std::string, std::vector<placement::Candidate>> candidates_;  // by agent
  std::map<std::string, std::string> group_agents_;                      // of colocated apps
};

// "capacity on a1, a2", or why there is none.
std::string to_text(const AppForecast& forecast);

}  // namespace synod::services::forecast
