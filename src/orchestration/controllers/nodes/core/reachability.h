// Which ports each node probes, and what the results mean.
//
// Cost    A node probes the control plane, and a few other nodes in turn: linear in nodes.
// Purity  Same calls, same answers.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "platform/base/instant.h"

namespace synod::nodes {

enum class Service : std::uint8_t { coordinator, replication, master, scheduler, agent, tasks };

struct Endpoint {
  std::string host;
  Service service = Service::master;

  friend auto operator<=>(const Endpoint&, const Endpoint&) = default;
};

// `unknown`: the prober was too slow to tell, or lacked a socket.
enum class Probed : std::uint8_t { connected, refused, lost, unknown };

// What is known to run, and so ought to be reachable.
struct ProbePlan {
  std::set<std::string> sources;
  std::set<std::string> control_plane;
  std::map<Endpoint, std::uint16_t> ports;
};

class Reachability {
 public:
  void expect(ProbePlan plan, Instant now);
  const ProbePlan& plan() const { return plan_; }

  std::vector<Endpoint> next_targets(const std::string& source);
  void record(const std::string& source, const Endpoint& target, Probed result, Instant now);

  // Its last probe of something has failed.
  bool has_misses(const std::string& source) const;
  // With the sources that do not reach them.
  std::map<Endpoint, std::vector<std::string>> blocked() const;
  bool is_reached(const Endpoint& target) const;
  // Nobody reaches it, and two nodes say so if there are two.
  bool is_isolated(const Endpoint& target) const;

 private:
  struct Path {
    int misses = 0;  // in a row
    Instant failing_since;
    Instant probed_at;

    bool is_blocked() const;
  };

  ProbePlan plan_;
  std::vector<Endpoint> of_control_plane_;
  std::vector<Endpoint> of_others_;
  std::map<std::string, std::size_t> turns_;
  std::map<std::string, std::map<Endpoint, Path>> paths_;  // by source
};

}  // namespace synod::nodes
