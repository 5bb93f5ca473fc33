// Whether the replacements of instances could start once these have stopped. In doubt they can: a
// wrong obstacle would hold an update for good.
//
// Source  docs/decisions/scheduler.md.
// Memory  Borrows the core, which must not change meanwhile.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/services/forecast/snapshot.h"

namespace synod::services::forecast {

class ReplacementForecast {
 public:
  ReplacementForecast(const core::Core& core, const Snapshot& snapshot);

  // By task, why its replacement cannot start; empty: it can, and has its room from now on.
  std::map<std::string, std::string> obstacles(const core::Core::Entry& entry,
                                               const std::set<std::string>& tasks);

 private:
  // Of one app. Nodes that have rejected one of its instances are not tried for the next.
  struct Search {
    const core::Core::Entry& entry;
    placement::Peers peers;
    std::vector<placement::RejectedNode> rejected = {};  // the first of `nodes_`
  };

  std::string obstacle(const core::Instance& old, Search* search);
  std::optional<placement::Rejection> try_node(const core::Instance& old,
                                               const placement::Request& request,
                                               placement::Node* node, Search* search) const;

  const core::Core& core_;
  std::vector<placement::Node> nodes_;
  std::map<std::string, std::size_t> indices_;  // by ID
};

}  // namespace synod::services::forecast
