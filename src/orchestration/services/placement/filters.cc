#include "orchestration/services/placement/filters.h"

#include "orchestration/resources/features.h"

#include <algorithm>
#include <array>

namespace synod::services::placement {
namespace {

using Verdict = std::optional<Rejection>;

// Null if all are met.
const Constraint* first_unmet(std::span<const Constraint> constraints, const Attributes& attributes,
                              std::span<const Spread> spreads, const Matches& matches) {
  static const Spread nowhere;
  for (std::size_t i = 0; i < constraints.size(); ++i) {
    const auto value = attributes.find(constraints[i].field);
    if (!suits(constraints[i], value == attributes.end() ? nullptr : &value->second,
               i < spreads.size() ? spreads[i] : nowhere, matches)) {
      return &constraints[i];
    }
  }
  return nullptr;
}

Verdict check_agent(const Query& query, const Node& node) {
  const Request& request = query.request;
  if ((!request.required_agent.empty() && request.required_agent != node.id) ||
      (!request.home.empty() && request.home != node.id)) {
    return WrongAgent{};
  }
  const bool is_open = node.availability == Availability::active ||
                       (request.overrides_cordon && node.id == request.required_agent &&
                        node.availability == Availability::drained);
  return is_open ? Verdict() : Unavailable{node.availability};
}

Verdict check_volumes(const Query& query, const Node& node) {
  const Request& request = query.request;
  if (request.has_lost_task) {
    return LostTaskMayRun{};
  }
  if (request.shares_volumes_on.contains(node.id)) {
    return VolumesShared{};
  }
  if (request.volumes.empty()) {
    return std::nullopt;
  }
  if (!node.may_reserve) {
    return CannotReserve{};
  }
  if (request.has_data && node.reservation_of(request) == nullptr) {
    return VolumesNotOffered{};
  }
  return std::nullopt;
}

Verdict check_constraints(const Query& query, const Node& node) {
  const Constraint* unmet = first_unmet(query.request.constraints, *node.attributes,
                                        query.peers.by_constraint, query.matches);
  return unmet == nullptr ? Verdict() : ConstraintUnmet{*unmet};
}

// A request lists the features that it needs after its resources, with no amount.
Verdict check_features(const Query& query, const Node& node) {
  const auto& needs = query.request.resources;
  for (auto one = needs.rbegin(); one != needs.rend() && resources::is_missing_feature(one->name);
       ++one) {
    if (const auto reason = node.attributes->find(one->name); reason != node.attributes->end()) {
      return ConstraintUnmet{{one->name, Constraint::Operator::unlike, reason->second}};
    }
  }
  return std::nullopt;
}

Verdict check_resources(const Query& query, const Node& node) {
  std::size_t passed = 0;
  for (const resources::Quantity& resource : query.request.resources) {
    const Milli needed = node.needed(query.request, resource);
    const Milli available = node.available(query.request, resource.name);
    if (available < needed) {
      return Insufficient{resource.name, needed, available, passed};
    }
    ++passed;
  }
  return std::nullopt;
}

Verdict check_disks(const Query& query, const Node& node) {
  const Volume* volume = node.volume_without_disk(query.request, query.matches);
  return volume == nullptr ? Verdict() : NoMatchingDisk{*volume};
}

bool is_held(const HostPort& port, std::span<const Hold> holds) {
  return std::ranges::any_of(holds, [&](const Hold& hold) {
    return std::ranges::contains(hold.ports, port.number, &HostPort::number);
  });
}

// Those that are free now, or may be any.
std::uint64_t held_port_count(const Node& node, std::span<const Hold> holds) {
  std::uint64_t count = 0;
  for (const Hold& hold : holds) {
    for (const HostPort& port : hold.ports) {
      count += port.number == 0 || node.unreserved.has_port(port.number) ? 1 : 0;
    }
  }
  return count;
}

Verdict check_ports(const Query& query, const Node& node) {
  const Request& request = query.request;
  if (request.ports.empty()) {
    return std::nullopt;
  }
  const Pool* reserved = node.reserved_for(request);
  const std::span<const Hold> holds = node.holds_against(request);
  std::uint64_t needed = 0;
  for (const HostPort& port : request.ports) {
    if (port.number == 0) {
      ++needed;
      continue;
    }
    const bool is_unreserved = node.unreserved.has_port(port.number);
    if ((is_unreserved && request.uses_unreserved) ||
        (reserved != nullptr && reserved->has_port(port.number))) {
      ++needed;
    } else if (!port.published || is_unreserved ||
               std::ranges::any_of(node.reserved, [&](const auto& role) {
                 return role.second.has_port(port.number);
               })) {
      return PortUnavailable{port.number};
    }
    if (is_held(port, holds) ||
        (port.published && !query.occupancy.is_free(port, node.id, node.host))) {
      return PortUnavailable{port.number};
    }
  }
  std::uint64_t available = (request.uses_unreserved ? node.unreserved.port_count() : 0) +
                            (reserved == nullptr ? 0 : reserved->port_count());
  available -= std::min(available, held_port_count(node, holds));
  return needed <= available ? Verdict() : TooFewPorts{needed, available};
}

constexpr std::array filters = {check_agent,     check_volumes, check_constraints, check_features,
                                check_resources, check_disks,   check_ports};

}  // namespace

std::optional<Rejection> check(const Query& query, const Node& node) {
  for (const auto filter : filters) {
    if (Verdict rejection = filter(query, node)) {
      return rejection;
    }
  }
  return std::nullopt;
}

bool meets(std::span<const Constraint> constraints, const Attributes& attributes,
           const Matches& matches) {
  return first_unmet(constraints, attributes, {}, matches) == nullptr;
}

}  // namespace synod::services::placement
