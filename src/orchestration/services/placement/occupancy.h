// Our tasks on each agent, and the ports that they hold. Offers do not say who holds a published
// port, because it need not be a resource of the agent.
//
// Purity  Plain values; same calls, same answers.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "orchestration/services/placement/request.h"

namespace synod::services::placement {

// Whether both cannot listen on one machine.
bool collide(const HostPort& a, const HostPort& b);

class Occupancy {
 public:
  using Tasks = std::map<std::string, std::vector<std::uint32_t>>;  // their ports, by task ID

  // `ports`: what it got. `requested`: what it asked for.
  void add(const std::string& task, const std::string& agent_id, const std::string& host,
           const std::vector<std::uint32_t>& ports, const std::vector<HostPort>& requested);
  // True if it held published ports.
  bool remove(const std::string& task, const std::string& agent_id, const std::string& host);

  const Tasks& tasks_on(const std::string& agent_id) const;
  // The highest that a task has got without naming it, even one that has ended; 0: none.
  std::uint32_t last_dynamic_port(const std::string& agent_id) const;
  // Of a published port. Several agents may share a host.
  bool is_free(const HostPort& port, const std::string& agent_id, const std::string& host) const;
  // A copy of all that is_free() needs to know about this agent.
  Occupancy around(const std::string& agent_id, const std::string& host) const;

  // Rises whenever a task is added or removed.
  std::uint64_t revision() const { return revision_; }
  // Whether a task was added or removed there after that revision.
  bool has_changed(const std::string& agent_id, std::uint64_t since) const;

 private:
  using Published = std::map<std::string, std::vector<HostPort>>;  // by task ID

  std::map<std::string, Tasks> agents_;
  std::map<std::string, Published> hosts_;
  std::map<std::string, std::uint64_t> changed_;     // the last revision, by agent
  std::map<std::string, std::uint32_t> last_ports_;  // by agent
  std::uint64_t revision_ = 0;
};

}  // namespace synod::services::placement
