// What the checkers read: the nodes, what the user asked for, and the processes that ran.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/base/instant.h"

namespace synod::sim::placement {

inline constexpr int default_priority = 50;
inline constexpr int rack_count = 2;
inline constexpr int first_port = 31000;
inline constexpr int first_reserved_port = 32000;
inline constexpr Duration grace_period = Duration::seconds(3);

struct Node {
  std::string zone;
  std::string rack;
  std::int64_t cpus_milli = 0;
  std::int64_t reserved_milli = 0;  // in addition, for one role
  bool is_up = true;                // now
};

struct Revision {
  Instant asked;
  int instances = 0;
  int priority = default_priority;
  int min_available = 0;
  bool has_slack = false;  // an update may stop all instances before it starts any
};

struct App {
  std::int64_t cpus_milli = 0;
  int fixed_port = 0;  // 0: any
  bool has_volume = false;
  bool is_unique = false;   // by hostname
  bool is_grouped = false;  // GROUP_BY over the racks
  bool is_colocated = false;
  bool uses_reserved = false;  // and nothing else
  bool has_health_check = false;
  bool rebalances = true;
  Duration startup;                 // until it listens
  Duration shutdown;                // from SIGTERM to its exit
  std::vector<Revision> revisions;  // oldest first

  // No instances before the first revision.
  Revision at(Instant when) const;
  bool is_movable() const { return rebalances && !has_volume && !is_colocated; }
};

// One process of an app.
struct Run {
  std::string app;
  int instance = 0;
  std::string node;
  int port = 0;
  Instant began;
  std::optional<Instant> ready;    // its first passed health check; without one, its start
  std::optional<Instant> stopped;  // by SIGTERM
  std::optional<Instant> ended;
  bool lost_power = false;

  bool is_alive(Instant when) const { return began <= when && (!ended || when < *ended); }
  // Alive, and not asked to stop.
  bool is_active(Instant when) const { return is_alive(when) && (!stopped || when < *stopped); }
  bool is_ready(Instant when) const { return is_active(when) && ready && *ready <= when; }
};

struct History {
  std::map<std::string, Node> nodes;
  std::map<std::string, App> apps;
  std::vector<Run> runs;           // in the order of their starts
  std::vector<Instant> failovers;  // of the scheduler

  std::vector<const Run*> active(const std::string& app, Instant when) const;
  // Of an instance with a volume: the node of its first run; empty if it never ran.
  std::string home(const std::string& app, int instance) const;
  // The last start, stop or end of a run, or its becoming ready.
  Instant last_change() const;
};

std::string show(const Run& run);

}  // namespace synod::sim::placement
