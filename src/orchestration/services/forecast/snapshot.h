// What all agents have free, as the master knows it. An idle scheduler gets no offers, so dry runs
// begin here.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"
#include "orchestration/services/placement/dry_run.h"

namespace synod::services::forecast {

struct Snapshot {
  Instant asked_at;
  std::vector<placement::Node> nodes;                      // by name
  std::map<std::string, std::int64_t> registered_at = {};  // by ID; changes with each registration
};
using SnapshotPtr = std::shared_ptr<const Snapshot>;

// `current`: one that is asked for from now on. `recent`: the last one will do for a moment, and a
// slow master is not waited for.
enum class Freshness { current, recent };
// Calls back at once or later; with null if the master does not answer.
using SnapshotSource = std::function<void(Freshness, std::function<void(const SnapshotPtr&)>)>;

// What a forecast was made of. While that stays the same, so does the forecast.
class Basis {
 public:
  Basis() = default;
  Basis(const core::Core& core, SnapshotPtr snapshot);

  // False without a snapshot.
  bool is_same(const Basis& other) const;

 private:
  SnapshotPtr snapshot_;
  std::size_t apps_ = 0;
  std::uint64_t revision_ = 0;  // the latest of any app
};

placement::DryRun dry_run_of(const core::Core& core, const Snapshot& snapshot);

// Its task, if it has one, ends in the dry run.
void stop_in(placement::DryRun* run, const core::Core::Entry& entry,
             const core::Instance& instance);

}  // namespace synod::services::forecast
