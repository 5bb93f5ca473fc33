// When instances move: a few at a time, and by themselves only to nodes that have been steady.
//
// Nothing of this is stored. A move in progress is in its app's record, and the next leader
// finishes it; that leader watches the nodes anew.
//
// Purity  Same calls, same answers.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/services/forecast/rebalance_plan.h"

namespace synod::services::forecast {

class Rebalancer {
 public:
  static constexpr Duration steady_time = Duration::seconds(60);
  static constexpr Duration retry_pause = Duration::seconds(600);
  // A crash within this time after a move fails that move.
  static constexpr Duration probation_time = Duration::seconds(600);
  static constexpr Duration avoidance_max = Duration::seconds(86'400);
  static constexpr std::size_t concurrent_max = 4;

  struct Outcome {
    PlannedMove move;
    bool succeeded = false;
  };

  // Moves begin without a wait for steady nodes, until none is left. Asking twice changes nothing.
  void request();
  bool is_requested() const { return is_requested_; }
  bool is_busy() const { return is_requested_ || !started_.empty(); }
  // Since the last request.
  const std::vector<Outcome>& outcomes() const { return outcomes_; }

  // Any text that changes with the agents or their tasks; "": nobody knows whether they have.
  void hear_agents(const std::string& digest);
  // Notes the moves that have ended. True if a plan is worth a snapshot. After a plan without moves
  // that is so only once an app or an agent has changed.
  bool review(const core::Core& core, bool is_automatic, Instant now);
  // For the next plan.
  RebalanceLimits limits(const Snapshot& snapshot, Instant now);
  // All moves of that plan were handed to the core.
  void started(const std::vector<PlannedMove>& moves);

 private:
  struct Watch {
    std::int64_t registered_at = 0;
    Instant since;
  };

  struct Probation {
    PlannedMove move;
    Instant until;
  };
  struct Backoff {
    Duration pause;
    Instant until;
  };

  void review_probations(const core::Core& core, Instant now);
  void avoid_target(const PlannedMove& move, Instant now);

  std::vector<Probation> probations_;
  std::map<std::pair<std::string, std::string>, Backoff> avoided_;  // by app and agent
  bool is_requested_ = false;
  std::size_t moving_ = 0;                      // apps, at the last review
  std::map<std::string, PlannedMove> started_;  // by app
  std::map<std::string, Instant> paused_;       // apps whose last move failed: until when
  std::map<std::string, Watch> active_;         // by agent
  std::vector<Outcome> outcomes_;
  std::string agents_digest_;
  // The core's revision at the last review; nullopt if the plan of that review cannot be the last.
  std::optional<std::uint64_t> reviewed_;
  std::optional<std::uint64_t> at_rest_;  // the same, once that plan has found no move
};

}  // namespace synod::services::forecast
