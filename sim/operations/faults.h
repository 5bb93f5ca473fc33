// Leaders die, freeze or are deposed; links break; machines lose power. Each fault ends by itself.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "coordination/zkclient/client.h"
#include "sim/operations/cluster.h"

namespace synod::sim::stored_operations {

class Faults {
 public:
  Faults(World& world, Cluster& cluster);

  void strike();
  // Deletes the leader's candidate znode, as an operator may. Its session lives on.
  void depose(const char* epoch);
  // The master's links become slow, and its deposition overtakes its next write.
  void ambush_master();
  void on_master_writes();
  void kill_leader(const char* epoch);

  Instant ends_at() const { return ends_at_; }
  const std::map<std::string, std::uint64_t>& counts() const { return counts_; }

 private:
  // Returns how long it lasts.
  Duration count(const std::string& kind, std::int64_t span_ms_max = 0);
  SimProcess* leader(const char* epoch);
  void freeze(SimProcess* process);
  void kill_one(const std::string& name);
  void isolate(const SimMachine& machine);
  void cut_power(Cluster::Node& node);

  World& world_;
  Cluster& cluster_;
  SimProcess* deposer_ = nullptr;  // its program is a zkclient::Client
  Instant ends_at_;
  Instant ambush_ends_at_;
  std::map<std::string, std::uint64_t> counts_;
};

}  // namespace synod::sim::stored_operations
