// Which instances to move so that their apps are spread again, over zones and then nodes.
//
// An instance moves only to a node where it shares a failure with fewer of its peers. Each move
// lowers the sum of the squared counts by zone, or keeps it and lowers that by node, so it ends.
//
// Purity  Same calls, same answers. The core may change between steps.
// Memory  Borrows the core.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "orchestration/services/forecast/snapshot.h"

namespace synod::services::forecast {

struct PlannedMove {
  std::string app;
  std::uint32_t index = 0;
  std::string from;  // names of agents
  std::string to;
  std::string to_id;
};

struct RebalanceLimits {
  std::size_t moves_max = 1000;
  std::size_t moves_per_app_max = 1000;
  std::set<std::string> skipped_agents = {};  // as targets, by ID
  std::set<std::string> skipped_apps = {};
  std::set<std::pair<std::string, std::string>> skipped_targets = {};  // app, agent

  friend bool operator==(const RebalanceLimits&, const RebalanceLimits&) = default;
};

// The name of the only agent that runs the app's instances, if there are several; else "".
std::string only_node_of(const core::Core::Entry& entry);

class RebalancePlan {
 public:
  RebalancePlan(const core::Core& core, const Snapshot& snapshot, RebalanceLimits limits);

  // Does a little. False: it is complete.
  bool step();
  const std::vector<PlannedMove>& moves() const { return moves_; }

 private:
  bool load(const core::Core::Entry& entry);
  bool move_one(const core::Core::Entry& entry);
  std::vector<const placement::Node*> sources() const;

  const core::Core& core_;
  placement::DryRun run_;
  RebalanceLimits limits_;
  std::vector<PlannedMove> moves_;
  // The app that is looked at.
  std::string app_;
  std::uint64_t revision_ = 0;
  std::size_t moves_left_ = 0;
  placement::Peers peers_;
  std::map<std::string, std::vector<std::uint32_t>> unmoved_;  // its instances, by agent
};

}  // namespace synod::services::forecast
