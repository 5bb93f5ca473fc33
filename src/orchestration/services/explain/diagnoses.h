// Why waiting instances fit on no agent of the last snapshot.
//
// Cost     Instances that are alike share an answer. Beyond a budget for each snapshot there is
//          none, and what the offers showed is reported.
// Threads  Confined to its Lane.
// Memory   Borrows the core.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "orchestration/services/forecast/snapshot.h"

namespace synod::services {

class Diagnoses {
 public:
  explicit Diagnoses(const core::Core& core) : core_(core) {}

  // May be null.
  void use(const forecast::SnapshotPtr& snapshot);
  // 0 without a snapshot.
  std::size_t active_agents() const;
  // Null if it fits somewhere, or if that is not known. Valid until the next use().
  const std::vector<placement::RejectedNode>* of(const core::Core::Entry& entry,
                                                 const core::Instance& instance);
  // An app whose minAvailable keeps this one from preempting it on a node that lacks only capacity.
  const core::App* protected_app(const core::App& waiting,
                                 const std::vector<placement::RejectedNode>& nodes);

 private:
  // App, its revision and version, and the instance if it has needs of its own.
  using Key = std::tuple<std::string, std::uint64_t, std::uint64_t, std::uint32_t>;

  const core::Core& core_;
  forecast::SnapshotPtr snapshot_;
  std::map<Key, std::optional<std::vector<placement::RejectedNode>>> known_;
  std::optional<std::vector<std::string>> budgeted_;  // apps with minAvailable
};

}  // namespace synod::services
