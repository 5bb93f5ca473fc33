#include "orchestration/services/core/round.h"

#include <algorithm>

namespace synod::services::core {
namespace {

std::uint64_t count_ports(const std::vector<PortRange>& ranges) {
  std::uint64_t count = 0;
  for (const PortRange& range : ranges) {
    count += static_cast<std::uint64_t>(range.end) - range.begin + 1;
  }
  return count;
}

bool has_port(const Pool& pool, std::uint32_t port) {
  return std::any_of(pool.ports.begin(), pool.ports.end(), [port](const PortRange& range) {
    return range.begin <= port && port <= range.end;
  });
}

// From `from` on; else from the beginning. Precondition: there is one.
std::uint32_t first_port_from(std::uint32_t from, const Pool& pool) {
  for (const PortRange& range : pool.ports) {
    if (range.end >= from) {
      return std::max(range.begin, from);
    }
  }
  return pool.ports.front().begin;
}

// With its volumes on the main disk, if they are not there yet.
std::int64_t disk_of(const App& app, const Kept& own) {
  std::int64_t disk = app.disk_milli;
  for (const Volume& volume : app.volumes) {
    disk += own.resources.empty() && volume.type == DiskType::root ? volume.size_milli : 0;
  }
  return disk;
}

bool holds(const Disk& disk, const Volume& volume, const Matches& matches) {
  const bool is_too_large = volume.size_max_milli != 0 && disk.size_milli > volume.size_max_milli;
  return disk.type == volume.type && disk.size_milli >= volume.size_milli && !is_too_large &&
         std::ranges::all_of(volume.constraints, [&](const Constraint& constraint) {
           return suits(constraint, &disk.path, {}, matches);
         });
}

// For each volume that is not there yet the smallest disk that holds it; a mount is taken whole.
// nullopt: one fits nowhere.
std::optional<std::vector<Disk>> take_disks(const App& app, const Kept& own, const Matches& matches,
                                            std::vector<Disk>* disks) {
  std::vector<Disk> taken;
  for (std::size_t i = 0; i < app.volumes.size() && own.resources.empty(); ++i) {
    const Volume& volume = app.volumes[i];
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
      return std::nullopt;
    }
    taken.push_back({best->type, best->path,
                     best->type == DiskType::mount ? best->size_milli : volume.size_milli});
    best->size_milli -= taken.back().size_milli;
  }
  return taken;
}

}  // namespace

bool remove_port(std::uint32_t port, std::vector<PortRange>* ranges) {
  for (std::size_t i = 0; i < ranges->size(); ++i) {
    const PortRange range = (*ranges)[i];
    if (port < range.begin || port > range.end) {
      continue;
    }
    ranges->erase(ranges->begin() + static_cast<long>(i));
    if (port < range.end) {
      ranges->insert(ranges->begin() + static_cast<long>(i), {port + 1, range.end});
    }
    if (port > range.begin) {
      ranges->insert(ranges->begin() + static_cast<long>(i), {range.begin, port - 1});
    }
    return true;
  }
  return false;
}

void PortClaims::add(const App& app) {
  if (!demands_ports(app)) {
    return;
  }
  const auto pin = std::ranges::find_if(app.constraints, [](const Constraint& one) {
    return one.field == "@agent" && one.op == Constraint::Operator::is;
  });
  std::set<std::uint32_t>& claimed =
      pin == app.constraints.end() ? anywhere_ : by_agent_[pin->value];
  for (const Port& port : app.ports) {
    claimed.insert(demanded_port(app, port));
  }
}

bool PortClaims::has(const std::string& agent_id, std::uint32_t port) const {
  const auto pinned = by_agent_.find(agent_id);
  return anywhere_.contains(port) || (pinned != by_agent_.end() && pinned->second.contains(port));
}

Kept kept_for(const Offer& offer, const App& app, const Instance& instance) {
  if (app.volumes.empty()) {
    return {};
  }
  const auto own = offer.kept.find(reservation_name(
      app.name + "." + std::to_string(place_of(instance.index)), instance.generation));
  return own == offer.kept.end() || !own->second.has_volumes ? Kept() : own->second;
}

Space::Space(const Offer& offer)
    : agent_id_(offer.agent_id),
      role_(offer.folder),
      free_{offer.cpus_milli, offer.mem_milli, offer.disk_milli, offer.ports},
      reserved_(offer.reserved),
      disks_(offer.disks) {}

bool Space::has_ports(const App& app) const {
  const bool takes_free = uses_unreserved(app);
  const bool takes_reserved = uses_reserved(app);
  std::uint64_t needed = 0;
  for (const Port& port : app.ports) {
    const std::uint32_t demanded = demanded_port(app, port);
    const bool is_free = has_port(free_, demanded);
    const bool is_reserved = has_port(reserved_, demanded);
    if (demanded == 0 || (is_free && takes_free) || (is_reserved && takes_reserved)) {
      ++needed;
    } else if (!port.published || is_free || is_reserved) {
      return false;
    }
  }
  return needed <= (takes_free ? count_ports(free_.ports) : 0) +
                       (takes_reserved ? count_ports(reserved_.ports) : 0);
}

std::optional<Misfit> Space::misses(const App& app, const Kept& own, const Matches& matches) const {
  const bool takes_free = uses_unreserved(app);
  const bool takes_reserved = uses_reserved(app);
  const auto usable = [&](std::int64_t Pool::*amount) {
    return (takes_free ? free_.*amount : 0) + (takes_reserved ? reserved_.*amount : 0);
  };
  if (app.cpus_milli > usable(&Pool::cpus_milli) + own.cpus_milli) {
    return Misfit::cpus;
  }
  if (app.mem_milli > usable(&Pool::mem_milli) + own.mem_milli) {
    return Misfit::mem;
  }
  std::vector<Disk> disks = app.volumes.empty() ? std::vector<Disk>() : disks_;
  if (disk_of(app, own) > usable(&Pool::disk_milli) + own.disk_milli ||
      !take_disks(app, own, matches, &disks)) {
    return Misfit::disk;
  }
  return has_ports(app) ? std::nullopt : std::optional(Misfit::ports);
}

std::uint32_t Space::take_dynamic_port(std::uint32_t* next_port, Pool* pool) const {
  const std::uint32_t first = first_port_from(*next_port, *pool);
  std::uint32_t port = first;
  while (claims_ != nullptr && claims_->has(agent_id_, port)) {
    port = first_port_from(port + 1, *pool);
    if (port == first) {
      break;
    }
  }
  remove_port(port, &pool->ports);
  *next_port = port + 1;
  return port;
}

std::vector<std::uint32_t> Space::take_ports(const App& app, std::uint32_t* next_port,
                                             Allotment* allotment) {
  std::vector<std::uint32_t> taken;
  for (const Port& port : app.ports) {
    const std::uint32_t number = demanded_port(app, port);
    const bool is_first = number != 0 && std::ranges::count(taken, number) == 0;  // TCP, then UDP
    if (is_first && remove_port(number, &reserved_.ports)) {
      allotment->reserved.ports.insert(number);
    } else if (is_first && !remove_port(number, &free_.ports)) {
      allotment->unoffered.insert(number);
    }
    taken.push_back(number);
  }
  for (std::uint32_t& number : taken) {
    if (number == 0 && uses_reserved(app) && !reserved_.ports.empty()) {
      number = take_dynamic_port(next_port, &reserved_);
      allotment->reserved.ports.insert(number);
    } else if (number == 0) {
      number = take_dynamic_port(next_port, &free_);
    }
  }
  return taken;
}

// What is reserved for its role goes first: nobody else can use that.
std::vector<std::uint32_t> Space::take(const App& app, const Kept& own, const Matches& matches,
                                       std::uint32_t* next_port, Allotment* allotment) {
  const bool takes_reserved = uses_reserved(app);
  const auto take_amount = [&](std::int64_t Pool::*amount, std::int64_t wanted) {
    const std::int64_t needed = std::max<std::int64_t>(wanted, 0);
    const std::int64_t share = takes_reserved ? std::min(needed, reserved_.*amount) : 0;
    reserved_.*amount -= share;
    free_.*amount -= needed - share;
    return share;
  };
  *allotment = {};
  ReservedShare& share = allotment->reserved;
  share.role = takes_reserved ? role_ : "";
  share.cpus_milli = take_amount(&Pool::cpus_milli, app.cpus_milli - own.cpus_milli);
  share.mem_milli = take_amount(&Pool::mem_milli, app.mem_milli - own.mem_milli);
  share.disk_milli = take_amount(&Pool::disk_milli, disk_of(app, own) - own.disk_milli);
  allotment->disks = take_disks(app, own, matches, &disks_).value_or(std::vector<Disk>());
  return take_ports(app, next_port, allotment);
}

std::optional<Need> Need::of(const App& app) {
  if (!app.constraints.empty() || is_bound_to_home(app) || demands_ports(app) || app.global ||
      app.colocated || !reserved_role(app).empty()) {
    return std::nullopt;
  }
  return Need{app.cpus_milli, app.mem_milli, app.disk_milli, app.ports.size()};
}

}  // namespace synod::services::core
