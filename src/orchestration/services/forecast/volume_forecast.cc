#include "orchestration/services/forecast/volume_forecast.h"

#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/storage/bindings.h"

namespace synod::services::forecast {
namespace {

struct Relocations {
  placement::DryRun run;
  std::map<std::string, placement::Peers> peers = {};  // by app
};

// The first instance chooses among the agents that have not failed.
RelocationForecast place_group(const std::map<std::string, core::App>& apps,
                               const GroupRelocation& group, std::set<std::string>* failed,
                               Relocations* state) {
  RelocationForecast placed{group.agent_id, ""};
  const core::App nothing;
  for (const auto& [name, index] :
       group.instances.empty() ? std::set{core::Core::Place()} : group.instances) {
    core::Instance moved;
    moved.index = index;
    placement::Request request = core::request_for(name.empty() ? nothing : apps.at(name), moved);
    request.required_agent = placed.agent_id;
    request.shares_volumes_on = *failed;
    request.reservation.clear();  // its volumes are created anew
    if (name.empty()) {
      request.resources.clear();
    }
    const placement::Node* node = state->run.place(request, &state->peers[name]);
    if (node == nullptr) {
      failed->insert(placed.agent_id);
      return {"", "", state->run.rejections(request, state->peers[name])};
    }
    placed = {node->id, node->name};
  }
  return placed;
}

}  // namespace

std::vector<RelocationForecast> forecast_group_relocations(
    const core::Core& core, const Snapshot& snapshot, const std::vector<GroupRelocation>& groups) {
  constexpr std::size_t tries_max = 20;
  Relocations state{dry_run_of(core, snapshot)};
  std::set<core::Core::Place> moving;
  std::map<std::string, core::App> apps;
  for (const GroupRelocation& group : groups) {
    for (const core::Core::Place& one : group.instances) {
      moving.insert(one);
      apps.try_emplace(one.first, core::with_pin(core.apps().at(one.first).app, ""));
    }
  }
  // A stopped instance counts too: it returns to its volumes.
  for (const auto& [name, app] : apps) {
    const core::Core::Entry& entry = core.apps().at(name);
    for (const auto& [index, instance] : entry.instances) {
      if (moving.contains({name, index})) {
        stop_in(&state.run, entry, instance);
      } else if (const placement::Node* home = state.run.find(instance.home)) {
        state.peers[name].add(app.constraints, *home);
      }
    }
  }
  std::vector<RelocationForecast> forecasts;
  for (const GroupRelocation& group : groups) {
    auto failed = group.agent_id.empty() ? group.excluded : std::set<std::string>();
    const bool may_retry = group.instances.size() > 1 && group.agent_id.empty();
    const auto before = may_retry ? std::optional(state) : std::nullopt;
    forecasts.push_back(place_group(apps, group, &failed, &state));
    while (before && forecasts.back().agent_id.empty() && !failed.contains("") &&
           failed.size() < group.excluded.size() + tries_max) {
      state = *before;
      if (RelocationForecast next = place_group(apps, group, &failed, &state);
          !next.agent_id.empty()) {
        forecasts.back() = std::move(next);
      }
    }
  }
  return forecasts;
}

std::vector<RelocationForecast> forecast_relocations(const core::Core& core,
                                                     const Snapshot& snapshot,
                                                     const core::Core::Entry& entry,
                                                     const std::vector<Relocation>& relocations) {
  std::vector<GroupRelocation> groups;
  groups.reserve(relocations.size());
  for (const Relocation& one : relocations) {
    groups.push_back({{{entry.app.name, one.index}}, one.agent_id});
  }
  return forecast_group_relocations(core, snapshot, groups);
}

}  // namespace synod::services::forecast
