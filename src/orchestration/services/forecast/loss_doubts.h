// Where the forecast of a loss may be wrong. It assumes that all agents are offered at once and
// that victims exit in turn. Otherwise timing decides who gets scarce capacity.
//
// Purity  Same calls, same answers. The core may change between steps.
// Cost    A step looks at each node for one app.
// Memory  Borrows the core and the snapshot.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "orchestration/services/forecast/snapshot.h"

namespace synod::services::forecast {

struct Loss;

class LossDoubts {
 public:
  // `victim_sites`: on how many pairs of app and node the forecast preempts.
  LossDoubts(const core::Core& core, const Snapshot& snapshot, std::set<std::string> lost,
             const Loss& loss, std::size_t victim_sites);

  // Does a little. False: it is complete.
  bool step();
  // The apps that may fare otherwise.
  std::set<std::string> uncertain() const;

 private:
  // An app that looks for nodes after the loss.
  struct Rival {
    std::string app;
    std::int64_t instances = 0;
    bool is_restored = false;
    std::vector<std::pair<std::size_t, bool>> nodes = {};  // that suit it; true: without preemption
  };
  // Of the rivals that a node suits.
  struct Demand {
    std::int64_t instances = 0;
    std::map<std::string, placement::Milli> largest;  // need, by resource
  };

  void find_nodes(const core::Core::Entry& entry, Rival& rival);
  bool is_certain(const core::App& app, const Rival& rival) const;
  // Apps of different pools share no resources.
  std::string pool_of(const core::App& app) const;

  const core::Core& core_;
  const Snapshot& snapshot_;
  std::set<std::string> lost_;
  bool has_victims_;
  bool are_pools_mixed_ = false;
  std::vector<Rival> rivals_;
  std::size_t steps_ = 0;
  std::map<std::pair<std::size_t, std::string>, Demand> demands_;  // by node and pool
  std::map<std::string, std::int64_t> instances_;                  // by pool
  std::set<std::string> uncertain_;
  std::uint32_t highest_ = 0;  // priority of these
};

}  // namespace synod::services::forecast
