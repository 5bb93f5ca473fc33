#include "orchestration/services/core/round.h"

namespace synod::services::core {

Kept kept_for(const Offer& offer, const App& app, const Instance& instance) {
  if (app.volumes.empty()) {
    return {};
  }
  const auto own = offer.kept.find(reservation_name(
      app.name + "." + std::to_string(place_of(instance.index)), instance.generation));
  return own == offer.kept.end() || !own->second.has_volumes ? Kept() : own->second;
}

std::optional<Need> Need::of(const App& app) {
  if (!app.constraints.empty() || is_bound_to_home(app) || demands_ports(app) || app.global ||
      app.colocated || !reserved_role(app).empty()) {
    return std::nullopt;
  }
  return Need{app.cpus_milli, app.mem_milli, app.disk_milli, app.ports.size()};
}

}  // namespace synod::services::core
