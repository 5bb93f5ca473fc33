// An agent's attributes and free resources, and how an instance takes and releases them.
//
// Purity  Plain values; same calls, same answers.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/resources/quantities.h"
#include "orchestration/services/placement/request.h"

namespace synod::services::placement {

struct PortRange {
  std::uint32_t begin = 0;
  std::uint32_t end = 0;  // inclusive, as Mesos has it

  friend bool operator==(const PortRange&, const PortRange&) = default;
};

// False: it is not there.
bool remove_port(std::uint32_t port, std::vector<PortRange>* ranges);

// Unreserved space on a disk other than the main one.
struct Disk {
  DiskType type = DiskType::root;
  std::string path;
  std::int64_t size_milli = 0;

  friend bool operator==(const Disk&, const Disk&) = default;
};

// Resources that are alike in who may use them.
struct Pool {
  resources::Quantities scalars;
  std::vector<PortRange> ports;

  bool has_port(std::uint32_t port) const;
  std::uint64_t port_count() const;

  friend bool operator==(const Pool&, const Pool&) = default;
};

// Ports that apps ask for by number. Others get them only if no other port is left.
class PortClaims {
 public:
  // `agent_id`: of an app that is pinned to one; else "".
  void add(const std::string& agent_id, std::uint32_t port);
  bool has(const std::string& agent_id, std::uint32_t port) const;

 private:
  std::map<std::string, std::set<std::uint32_t>> by_agent_;
};

// What one instance holds of a node.
struct Allocation {
  std::vector<std::uint32_t> ports;  // in the order of the request
  resources::Quantities unreserved;
  std::string role;  // of the static reservation that it draws from; "": none
  resources::Quantities reserved;
  std::set<std::uint32_t> reserved_ports;
  std::set<std::uint32_t> unoffered_ports;  // published, and no resources of the agent
  std::vector<Disk> disks;                  // for each volume that is to be created
  std::string reservation;                  // its own, if it used one
  resources::Quantities own;                // all of that
};

// Capacity that is kept for an instance while those that it has preempted stop.
struct Hold {
  std::string owner;
  resources::Quantities scalars;
  std::vector<HostPort> ports;
  std::uint32_t priority = 0;
};

enum class Availability { active, drained, disconnected, full };

struct Node {
  std::string id;
  std::string name;
  std::string host;
  std::shared_ptr<const Attributes> attributes;  // never null
  Availability availability = Availability::active;
  bool is_emptied = false;  // drained, and not only cordoned
  bool may_reserve = false;
  Pool unreserved;
  std::map<std::string, Pool> reserved;  // statically, by role
  std::vector<Disk> disks;
  // Beside the volumes of instances that do not run, by Request::reservation.
  std::map<std::string, resources::Quantities> reservations;
  std::uint32_t next_port = 0;  // ports are given out in turn, so that released ones rest
  std::vector<Hold> holds;      // the earlier ones are served first

  // "" if it has none.
  const std::string& zone() const;
  // Null if there is none for the request.
  const Pool* reserved_for(const Request& request) const;
  const resources::Quantities* reservation_of(const Request& request) const;
  // Those that the request must leave room for: all before its own, but for lower priorities.
  std::span<const Hold> holds_against(const Request& request) const;

  // Includes the volumes that would be created on the main disk.
  Milli needed(const Request& request, const resources::Quantity& resource) const;
  Milli available(const Request& request, const std::string& resource) const;
  // The first volume that would be created and has no disk; null: all have one.
  const Volume* volume_without_disk(const Request& request, const Matches& matches) const;

  // Precondition: the filters pass.
  Allocation take(const Request& request, const Matches& matches, const PortClaims& claims);
  void release(const Allocation& allocation);
  // Until Request::owner takes it. It need not be free yet.
  void hold(const Request& request);
};

}  // namespace synod::services::placement
