// What one instance needs of the agent that runs it.
//
// Units   Thousandths, as orchestration/resources has them.
// Memory  A request borrows the constraints and volumes of its app.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "orchestration/resources/quantities.h"
#include "orchestration/services/placement/constraints.h"

namespace synod::services::placement {

using resources::Milli;

// The resource that volumes on an agent's main disk are taken from.
inline constexpr char disk_resource[] = "disk";

inline constexpr std::uint32_t default_priority = 50;
inline constexpr std::uint32_t priority_max = 100;

// An agent's main disk; a directory whose space volumes share; a file system that one takes whole.
enum class DiskType { root, path, mount };

// A folder that belongs to one instance, on the agent where that began. The disk that it may fill
// is reserved, and so is what the instance needs to run there.
struct Volume {
  std::string path;  // a name in the sandbox
  std::int64_t size_milli = 0;
  DiskType type = DiskType::root;
  std::int64_t size_max_milli = 0;           // of the mount that it takes; 0: any
  std::vector<Constraint> constraints = {};  // on the path of its disk

  friend bool operator==(const Volume&, const Volume&) = default;
};

struct HostPort {
  std::uint32_t number = 0;  // 0: any
  bool published = false;    // it need not be one of the agent's resources
  std::string protocol = "tcp";
  std::string host_ip = {};  // the only address at which it listens
};

struct Request {
  std::vector<resources::Quantity> resources;  // checked in this order
  std::vector<HostPort> ports;
  std::span<const Volume> volumes;
  std::span<const Constraint> constraints;
  std::string role;  // whose static reservations it may use; "": none
  bool uses_unreserved = true;
  std::string required_agent;               // "": any
  std::string home;                         // the agent that has its volumes, or had its lost task
  bool has_lost_task = false;               // that may still run
  std::string reservation;                  // the name under which its volumes are reserved
  bool has_data = false;                    // its volumes exist, and must not be created again
  std::set<std::string> shares_volumes_on;  // agents where a peer uses its named volumes
  std::uint32_t priority = default_priority;
  bool overrides_cordon = false;  // of the required agent
  std::string owner;              // of the Hold that it may use; "": none
};

}  // namespace synod::services::placement
