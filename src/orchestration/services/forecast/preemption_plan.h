// Which waiting instances preempt whom, in the order of the queue. Full agents send no offers, so
// this is decided on a snapshot. Nominations that can no longer be honoured are given up.
//
// Purity  Same calls, same answers. The core may change between two steps.
// Cost    A step looks at a bounded number of tasks, or runs the filters once on each node.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/services/core/eviction/rule.h"
#include "orchestration/services/forecast/snapshot.h"
#include "orchestration/services/placement/preemption.h"

namespace synod::services::forecast {

// Whether an instance has a nomination, or waits while one of lower priority runs.
bool may_need_preemption(const core::Core& core);

class PreemptionPlan {
 public:
  // `revision`: of the core's occupancy, when the snapshot was asked for. `may_defer`: rather than
  // decide while instances start or end where it matters, the plan ends as incomplete.
  PreemptionPlan(const core::Core& core, SnapshotPtr snapshot, std::uint64_t revision,
                 bool may_defer);

  // False once it is over. The core must have had `decided` before the next step.
  bool step(Instant now, std::optional<core::Preempt>* decided);
  // A later snapshot may give another result, although nothing changes.
  bool is_incomplete() const { return is_incomplete_; }
  // When an instance that is held back may preempt, though nothing changes.
  Instant retry_at() const { return retry_at_; }

 private:
  struct Agent {
    std::vector<placement::Candidate> candidates;
    bool is_stale = false;  // the snapshot may not agree with our tasks there
  };
  struct Search {
    std::uint64_t version = 0;
    std::size_t next = 0;  // node
    std::optional<placement::Preemption> best;
    core::Purpose purpose = core::Purpose::required;
  };

  void add_node();
  std::optional<core::Preempt> review(const core::Core::Place& nominee, Instant now);
  bool next_app();
  bool begin_search(const placement::Query& query);
  bool continue_search(const placement::Query& query);
  core::Nomination nominate(const placement::Preemption& chosen, placement::Request request);
  void hold(std::size_t node, placement::Request request);

  const core::Core& core_;
  SnapshotPtr snapshot_;
  std::uint64_t revision_;
  bool may_defer_;
  bool is_incomplete_ = false;
  Instant retry_at_ = Instant::max();
  core::EvictionBudget budget_;  // less the victims of the nominations that there were, and of ours
  std::vector<core::Core::Place> unreviewed_;
  std::uint32_t lowest_ = UINT32_MAX;  // priority of all candidates

  // As they will be once all that is being stopped has ended.
  std::vector<placement::Node> nodes_;
  std::vector<Agent> agents_;
  std::map<std::string, std::size_t> indices_;
  placement::Occupancy occupancy_;

  placement::PendingQueue::Position position_;
  std::uint32_t index_ = UINT32_MAX;  // the next instance of that app to look at
  placement::Peers peers_;
  std::optional<Search> search_;
  std::vector<core::Need> hopeless_;
  std::uint64_t holds_made_ = 0;
};

}  // namespace synod::services::forecast
