#include "orchestration/services/forecast/volume_forecast.h"

#include <set>

#include "orchestration/services/core/requests.h"

namespace synod::services::forecast {

std::vector<RelocationForecast> forecast_relocations(const core::Core& core,
                                                     const Snapshot& snapshot,
                                                     const core::Core::Entry& entry,
                                                     const std::vector<Relocation>& relocations) {
  placement::DryRun run = dry_run_of(core, snapshot);
  std::set<std::uint32_t> moving;
  for (const Relocation& relocation : relocations) {
    moving.insert(relocation.index);
  }
  // A stopped instance counts too: it returns to its volumes.
  placement::Peers peers;
  for (const auto& [index, instance] : entry.instances) {
    if (moving.contains(index)) {
      stop_in(&run, entry, instance);
    } else if (const placement::Node* home = run.find(instance.home)) {
      peers.add(entry.app.constraints, *home);
    }
  }
  std::vector<RelocationForecast> forecasts;
  for (const Relocation& relocation : relocations) {
    core::Instance moved;
    moved.index = relocation.index;
    placement::Request request = core::request_for(entry.app, moved);
    request.required_agent = relocation.agent_id;
    request.reservation.clear();  // its volumes are created anew
    if (const placement::Node* node = run.place(request, &peers)) {
      forecasts.push_back({node->id, node->name});
    } else {
      forecasts.push_back({"", "", run.rejections(request, peers)});
    }
  }
  return forecasts;
}

}  // namespace synod::services::forecast
