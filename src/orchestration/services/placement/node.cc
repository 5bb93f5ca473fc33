#include "orchestration/services/placement/node.h"

#include <algorithm>

namespace synod::services::placement {
namespace {

// From `from` on; else from the beginning. Precondition: there is one.
std::uint32_t first_port_from(std::uint32_t from, const Pool& pool) {
  for (const PortRange& range : pool.ports) {
    if (range.end >= from) {
      return std::max(range.begin, from);
    }
  }
  return pool.ports.front().begin;
}

void add_port(std::uint32_t port, Pool* pool) {
  if (pool->has_port(port)) {
    return;
  }
  std::vector<PortRange>& ranges = pool->ports;
  auto at = std::ranges::find_if(ranges, [port](const PortRange& one) { return one.begin > port; });
  at = ranges.insert(at, {port, port});
  if (at + 1 != ranges.end() && (at + 1)->begin == port + 1) {
    at->end = (at + 1)->end;
    ranges.erase(at + 1);
  }
  if (at != ranges.begin() && (at - 1)->end + 1 == port) {
    (at - 1)->end = at->end;
    ranges.erase(at);
  }
}

bool holds(const Disk& disk, const Volume& volume, const Matches& matches) {
  const bool is_too_large = volume.size_max_milli != 0 && disk.size_milli > volume.size_max_milli;
  return disk.type == volume.type && disk.size_milli >= volume.size_milli && !is_too_large &&
         std::ranges::all_of(volume.constraints, [&](const Constraint& constraint) {
           return suits(constraint, &disk.path, {}, matches);
         });
}

// For each volume the smallest disk that holds it, up to the first that fits nowhere. A mount is
// taken whole.
std::vector<Disk> take_disks(std::span<const Volume> volumes, const Matches& matches,
                             std::vector<Disk>* disks) {
  std::vector<Disk> taken;
  for (const Volume& volume : volumes) {
    if (volume.type == DiskType::root) {
      taken.push_back({DiskType::root, "", volume.size_milli});
      continue;
    }
    Disk* best = nullptr;
    for (Disk& disk : *disks) {
      if (holds(disk, volume, matches) && (best == nullptr || disk.size_milli < best->size_milli)) {
        best = &disk;
      }
    }
    if (best == nullptr) {
      break;
    }
    taken.push_back({best->type, best->path,
                     best->type == DiskType::mount ? best->size_milli : volume.size_milli});
    best->size_milli -= taken.back().size_milli;
  }
  return taken;
}

std::uint32_t take_dynamic_port(const PortClaims& claims, Node* node, Pool* pool) {
  const std::uint32_t first = first_port_from(node->next_port, *pool);
  std::uint32_t port = first;
  while (claims.has(node->id, port)) {
    port = first_port_from(port + 1, *pool);
    if (port == first) {
      break;
    }
  }
  remove_port(port, &pool->ports);
  node->next_port = port + 1;
  return port;
}

// `reserved` may be null.
void take_ports(const Request& request, const PortClaims& claims, Node* node, Pool* reserved,
                Allocation* allocation) {
  std::vector<std::uint32_t>& taken = allocation->ports;
  for (const HostPort& port : request.ports) {
    const std::uint32_t number = port.number;
    const bool is_first = number != 0 && !std::ranges::contains(taken, number);  // TCP, then UDP
    if (is_first && reserved != nullptr && remove_port(number, &reserved->ports)) {
      allocation->reserved_ports.insert(number);
    } else if (is_first && !remove_port(number, &node->unreserved.ports)) {
      allocation->unoffered_ports.insert(number);
    }
    taken.push_back(number);
  }
  for (std::uint32_t& number : taken) {
    if (number == 0 && reserved != nullptr && !reserved->ports.empty()) {
      number = take_dynamic_port(claims, node, reserved);
      allocation->reserved_ports.insert(number);
    } else if (number == 0) {
      number = take_dynamic_port(claims, node, &node->unreserved);
    }
  }
}

}  // namespace

bool remove_port(std::uint32_t port, std::vector<PortRange>* ranges) {
  for (auto at = ranges->begin(); at != ranges->end(); ++at) {
    const PortRange range = *at;
    if (port < range.begin || port > range.end) {
      continue;
    }
    at = ranges->erase(at);
    if (port < range.end) {
      at = ranges->insert(at, {port + 1, range.end});
    }
    if (port > range.begin) {
      ranges->insert(at, {range.begin, port - 1});
    }
    return true;
  }
  return false;
}

bool Pool::has_port(std::uint32_t port) const {
  return std::ranges::any_of(
      ports, [port](const PortRange& range) { return range.begin <= port && port <= range.end; });
}

std::uint64_t Pool::port_count() const {
  std::uint64_t count = 0;
  for (const PortRange& range : ports) {
    count += static_cast<std::uint64_t>(range.end) - range.begin + 1;
  }
  return count;
}

void PortClaims::add(const std::string& agent_id, std::uint32_t port) {
  by_agent_[agent_id].insert(port);
}

bool PortClaims::has(const std::string& agent_id, std::uint32_t port) const {
  const auto on = [&](const std::string& agent) {
    const auto found = by_agent_.find(agent);
    return found != by_agent_.end() && found->second.contains(port);
  };
  return on("") || on(agent_id);
}

const std::string& Node::zone() const {
  static const std::string none;
  const auto found = attributes->find("@zone");
  return found == attributes->end() ? none : found->second;
}

const Pool* Node::reserved_for(const Request& request) const {
  const auto found = reserved.find(request.role);
  return found == reserved.end() ? nullptr : &found->second;
}

const resources::Quantities* Node::reservation_of(const Request& request) const {
  const auto found = reservations.find(request.reservation);
  return found == reservations.end() ? nullptr : &found->second;
}

std::span<const Hold> Node::holds_against(const Request& request) const {
  return {holds.begin(), std::ranges::find_if(holds, [&request](const Hold& hold) {
            return hold.owner == request.owner || hold.priority < request.priority;
          })};
}

Milli Node::needed(const Request& request, const resources::Quantity& resource) const {
  Milli amount = resource.amount;
  if (!request.volumes.empty() && resource.name == disk_resource &&
      reservation_of(request) == nullptr) {
    for (const Volume& volume : request.volumes) {
      amount += volume.type == DiskType::root ? volume.size_milli : 0;
    }
  }
  return amount;
}

Milli Node::available(const Request& request, const std::string& resource) const {
  const Pool* pool = reserved_for(request);
  const resources::Quantities* own = reservation_of(request);
  Milli shared = (request.uses_unreserved ? unreserved.scalars.of(resource) : 0) +
                 (pool == nullptr ? 0 : pool->scalars.of(resource));
  for (const Hold& hold : holds_against(request)) {
    shared -= std::min(shared, hold.scalars.of(resource));
  }
  return shared + (own == nullptr ? 0 : own->of(resource));
}

const Volume* Node::volume_without_disk(const Request& request, const Matches& matches) const {
  if (request.volumes.empty() || reservation_of(request) != nullptr) {
    return nullptr;
  }
  std::vector<Disk> left = disks;
  const std::size_t placed = take_disks(request.volumes, matches, &left).size();
  return placed == request.volumes.size() ? nullptr : &request.volumes[placed];
}

// Its own reservation goes first, then that of its role: nobody else can use these.
Allocation Node::take(const Request& request, const Matches& matches, const PortClaims& claims) {
  Allocation allocation;
  const auto role = reserved.find(request.role);
  Pool* pool = role == reserved.end() ? nullptr : &role->second;
  allocation.role = pool == nullptr ? "" : request.role;
  if (const resources::Quantities* own = reservation_of(request)) {
    allocation.reservation = request.reservation;
    allocation.own = *own;
  } else {
    allocation.disks = take_disks(request.volumes, matches, &disks);
  }
  for (const resources::Quantity& resource : request.resources) {
    const Milli rest =
        std::max<Milli>(needed(request, resource) - allocation.own.of(resource.name), 0);
    const Milli share = pool == nullptr ? 0 : std::min(rest, pool->scalars.of(resource.name));
    allocation.reserved.add(resource.name, share);
    allocation.unreserved.add(resource.name, rest - share);
  }
  unreserved.scalars.subtract(allocation.unreserved);
  if (pool != nullptr) {
    pool->scalars.subtract(allocation.reserved);
  }
  reservations.erase(allocation.reservation);
  take_ports(request, claims, this, pool, &allocation);
  std::erase_if(holds, [&](const Hold& hold) { return hold.owner == request.owner; });
  return allocation;
}

void Node::hold(const Request& request) {
  Hold hold{request.owner, {}, request.ports, request.priority};
  for (const resources::Quantity& resource : request.resources) {
    hold.scalars.add(resource.name, needed(request, resource));
  }
  if (const resources::Quantities* own = reservation_of(request)) {
    hold.scalars.subtract(*own);
  }
  const auto lower = std::ranges::find_if(
      holds, [&request](const Hold& other) { return other.priority < request.priority; });
  holds.insert(lower, std::move(hold));
}

void Node::release(const Allocation& allocation) {
  unreserved.scalars.add(allocation.unreserved);
  if (!allocation.role.empty()) {
    reserved[allocation.role].scalars.add(allocation.reserved);
  }
  if (!allocation.reservation.empty()) {
    reservations[allocation.reservation] = allocation.own;
  }
  for (const std::uint32_t port : allocation.ports) {
    if (allocation.reserved_ports.contains(port)) {
      add_port(port, &reserved[allocation.role]);
    } else if (!allocation.unoffered_ports.contains(port)) {
      add_port(port, &unreserved);
    }
  }
  for (const Disk& taken : allocation.disks) {
    const auto disk = std::ranges::find_if(
        disks, [&](const Disk& one) { return one.type == taken.type && one.path == taken.path; });
    if (disk != disks.end()) {
      disk->size_milli += taken.size_milli;
    }
  }
}

}  // namespace synod::services::placement
