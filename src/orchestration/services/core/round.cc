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

// With its volumes, if they are not there yet.
std::int64_t disk_of(const App& app, const Kept& own) {
  std::int64_t disk = app.disk_milli;
  for (const Volume& volume : app.volumes) {
    disk += own.resources.empty() ? volume.size_milli : 0;
  }
  return disk;
}

}  // namespace

Kept kept_for(const Offer& offer, const App& app, const Instance& instance) {
  if (app.volumes.empty()) {
    return {};
  }
  const auto own = offer.kept.find(reservation_name(
      app.name + "." + std::to_string(place_of(instance.index)), instance.generation));
  return own == offer.kept.end() ? Kept() : own->second;
}

Space::Space(const Offer& offer)
    : cpus_milli_(offer.cpus_milli),
      mem_milli_(offer.mem_milli),
      disk_milli_(offer.disk_milli),
      ranges_(offer.ports),
      ports_(count_ports(ranges_)) {}

bool Space::has_port(std::uint32_t port) const {
  return std::any_of(ranges_.begin(), ranges_.end(), [port](const PortRange& range) {
    return range.begin <= port && port <= range.end;
  });
}

bool Space::has_ports(const App& app) const {
  return app.ports.size() <= ports_ &&
         std::all_of(app.ports.begin(), app.ports.end(), [&](const Port& port) {
           const std::uint32_t demanded = demanded_port(app, port);
           return demanded == 0 || has_port(demanded);
         });
}

std::optional<Misfit> Space::misses(const App& app, const Kept& own) const {
  return app.cpus_milli > cpus_milli_ + own.cpus_milli      ? std::optional(Misfit::cpus)
         : app.mem_milli > mem_milli_ + own.mem_milli       ? std::optional(Misfit::mem)
         : disk_of(app, own) > disk_milli_ + own.disk_milli ? std::optional(Misfit::disk)
         : !has_ports(app)                                  ? std::optional(Misfit::ports)
                                                            : std::nullopt;
}

void Space::remove_port(std::uint32_t port) {
  for (std::size_t i = 0; i < ranges_.size(); ++i) {
    const PortRange range = ranges_[i];
    if (port < range.begin || port > range.end) {
      continue;
    }
    ranges_.erase(ranges_.begin() + static_cast<long>(i));
    if (port < range.end) {
      ranges_.insert(ranges_.begin() + static_cast<long>(i), {port + 1, range.end});
    }
    if (port > range.begin) {
      ranges_.insert(ranges_.begin() + static_cast<long>(i), {range.begin, port - 1});
    }
    return;
  }
}

// From next_port on; else from the beginning. Precondition: there is one.
std::uint32_t Space::take_next_port(std::uint32_t* next_port) {
  std::uint32_t port = ranges_.front().begin;
  for (const PortRange& range : ranges_) {
    if (range.end >= *next_port) {
      port = std::max(range.begin, *next_port);
      break;
    }
  }
  remove_port(port);
  *next_port = port + 1;
  return port;
}

std::vector<std::uint32_t> Space::take(const App& app, const Kept& own, std::uint32_t* next_port) {
  cpus_milli_ -= std::max<std::int64_t>(app.cpus_milli - own.cpus_milli, 0);
  mem_milli_ -= std::max<std::int64_t>(app.mem_milli - own.mem_milli, 0);
  disk_milli_ -= std::max<std::int64_t>(disk_of(app, own) - own.disk_milli, 0);
  ports_ -= app.ports.size();
  const auto number = [&app](std::size_t i) { return demanded_port(app, app.ports[i]); };
  for (std::size_t i = 0; i < app.ports.size(); ++i) {
    remove_port(number(i));
  }
  std::vector<std::uint32_t> taken;
  for (std::size_t i = 0; i < app.ports.size(); ++i) {
    taken.push_back(number(i) != 0 ? number(i) : take_next_port(next_port));
  }
  return taken;
}

std::optional<Need> Need::of(const App& app) {
  if (!app.constraints.empty() || app.keeps == Keeps::volumes || demands_ports(app)) {
    return std::nullopt;
  }
  return Need{app.cpus_milli, app.mem_milli, app.disk_milli, app.ports.size()};
}

}  // namespace synod::services::core
