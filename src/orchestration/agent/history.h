// What has ended here, for people and tools: executors and their tasks, with their last words.
//
// It reads what goes to the journal, so that a new agent knows what the journal still holds: the
// past up to its last rewriting.
//
// Source   Mesos 1.11: as many as its agents remember (MAX_COMPLETED_*).
// Threads  Confined to the main Lane.
// Memory   Bounded: 50 frameworks, 150 executors of each, 200 tasks of each executor.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "orchestration/agent/core/record.h"

namespace synod::agent {

class History {
 public:
  struct PastTask {
    core::TaskSpec spec;
    std::string executor;
    core::TaskState state = core::TaskState::staging;
    std::vector<core::Update> told;  // the last of each state
  };
  struct PastExecutor {
    core::ExecutorSpec spec;
    core::ContainerId container;
    std::deque<PastTask> tasks;  // the latest last
  };
  struct OfFramework {
    core::Framework framework;
    std::deque<PastExecutor> executors;  // ended ones, the latest last
    std::uint64_t ended = 0;             // the count of ends so far at its last
  };

  explicit History(std::size_t executors_max = 150) : executors_max_(executors_max) {}

  // Every record, in order.
  void take(const core::Record& record);
  // Those of which something has ended.
  const std::map<std::string, OfFramework>& frameworks() const { return frameworks_; }
  // What has ended of an executor that has not; nullptr: nothing is known of it.
  const PastExecutor* running(const core::ContainerId& container) const;

 private:
  void begin(const core::LaunchIntended& launch);
  void add(const core::ContainerId& container, const core::TaskSpec& task);
  PastTask* find(const core::TaskKey& key);
  void end(const core::ContainerId& container);

  std::size_t executors_max_;
  std::uint64_t ends_ = 0;
  std::map<std::string, core::Framework> known_;
  std::map<core::ContainerId, PastExecutor> running_;
  std::map<core::TaskKey, core::ContainerId> containers_;  // of tasks of running executors
  std::map<std::string, OfFramework> frameworks_;
};

}  // namespace synod::agent
