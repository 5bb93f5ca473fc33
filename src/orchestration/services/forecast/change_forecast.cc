#include "orchestration/services/forecast/change_forecast.h"

#include <algorithm>
#include <utility>

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/requests.h"

namespace synod::services::forecast {
namespace {

// Whether a rolling update stops the old instance when its replacement fits nowhere.
bool may_stop_early(const core::App& app, const core::Instance& old) {
  const bool has_slack = std::uint64_t{app.instances} * app.serving_min_milli + 1000 <=
                         std::uint64_t{app.instances} * 1000;
  return has_slack || std::ranges::any_of(app.ports, [&](const core::Port& port) {
           return std::ranges::count(old.ports, core::demanded_port(app, port)) != 0;
         });
}

}  // namespace

ChangeForecast::ChangeForecast(const core::Core& core, const Snapshot& snapshot,
                               std::vector<core::App> apps)
    : core_(core), run_(dry_run_of(core, snapshot)) {
  std::ranges::sort(apps, {}, &core::App::name);
  apps_.reserve(apps.size());
  for (core::App& app : apps) {
    apps_.push_back({std::move(app)});
  }
}

const AppForecast* ChangeForecast::of(const std::string& app) const {
  const auto found = std::ranges::lower_bound(
      apps_, app, {}, [](const Changed& one) -> const std::string& { return one.app.name; });
  return found == apps_.end() || found->app.name != app ? nullptr : &found->forecast;
}

const core::Core::Entry* ChangeForecast::entry_of(const Changed& changed) const {
  const auto found = core_.apps().find(changed.app.name);
  return found == core_.apps().end() || found->second.removed ? nullptr : &found->second;
}

bool ChangeForecast::step() {
  if (prepared_ < apps_.size()) {
    prepare(&apps_[prepared_]);
    line_.push_back(prepared_++);
  } else if (!line_.empty()) {
    const std::size_t next = line_.front();
    line_.pop_front();
    if (!apps_[next].starts.empty()) {
      start_next(&apps_[next]);
      line_.push_back(next);
    }
  }
  return prepared_ < apps_.size() || !line_.empty();
}

void ChangeForecast::prepare(Changed* changed) {
  const core::App& app = changed->app;
  if (app.global) {
    prepare_global(changed);
    return;
  }
  const core::Core::Entry* entry = entry_of(*changed);
  std::set<std::uint32_t> places;
  if (entry != nullptr) {
    const bool runs_on = core::runs_the_same(app, entry->app);
    for (const auto& [index, instance] : entry->instances) {
      if (!entry->places.contains(index)) {
        continue;
      }
      if (places.size() == app.instances) {
        stop_in(&run_, *entry, instance);
        continue;
      }
      places.insert(index);
      const placement::Node* node =
          instance.task_id.empty() ? nullptr : run_.find(instance.agent_id);
      if (!runs_on) {
        changed->starts.push_back({index, ""});
      }
      if (node != nullptr && runs_on) {
        changed->peers.add(app.constraints, *node);
      } else if (node != nullptr) {
        ++changed->peers.outdated_by_agent[node->id];
      }
    }
  }
  for (std::uint32_t index = 1; places.size() < app.instances; ++index) {
    if (places.insert(index).second) {
      changed->starts.push_back({index, ""});
    }
  }
}

void ChangeForecast::prepare_global(Changed* changed) {
  const core::App& app = changed->app;
  const core::Core::Entry* entry = entry_of(*changed);
  if (entry != nullptr && core::runs_the_same(app, entry->app)) {
    return;
  }
  for (const placement::Node& node : run_.nodes()) {
    if (node.availability == placement::Availability::active &&
        (core::uses_unreserved(app) || node.reserved.contains(core::reserved_role(app))) &&
        placement::meets(app.constraints, *node.attributes, core_.matches())) {
      const bool has_place = entry != nullptr && entry->place_on.contains(node.id);
      changed->starts.push_back({has_place ? entry->place_on.at(node.id) : 0, node.id});
    }
  }
}

placement::Request ChangeForecast::request_of(const Changed& changed,
                                              const core::Instance& instance,
                                              const Start& start) const {
  const core::App& app = changed.app;
  placement::Request request = core::request_for(app, instance);
  request.required_agent = start.agent_id;
  if (app.colocated && instance.home.empty()) {
    const std::string group = core::group_of(app.name);
    const auto chosen = group_agents_.find(group);
    request.required_agent = chosen != group_agents_.end()
                                 ? chosen->second
                                 : core::agent_of_group(core_.apps(), group).agent_id;
  }
  if (core::needs_own_agent(app) && instance.home.empty()) {
    for (const auto* agents : {&changed.peers.by_agent, &changed.peers.outdated_by_agent}) {
      for (const auto& [agent, count] : *agents) {
        request.shares_volumes_on.insert(agent);
      }
    }
  }
  return request;
}

void ChangeForecast::start_next(Changed* changed) {
  const Start start = std::move(changed->starts.front());
  changed->starts.pop_front();
  const core::App& app = changed->app;
  const core::Core::Entry* entry = entry_of(*changed);
  core::Instance fresh;
  fresh.index = start.index;
  const bool is_known = entry != nullptr && entry->instances.contains(start.index);
  const core::Instance& instance = is_known ? entry->instances.at(start.index) : fresh;
  const bool replaces = !instance.task_id.empty();
  const placement::Request request = request_of(*changed, instance, start);
  if (replaces && (core::replaces_in_turn(app) || entry->app.keeps != core::Keeps::nothing ||
                   entry->app.stable_identity)) {
    stop_in(&run_, *entry, instance);
  }
  AppForecast& forecast = changed->forecast;
  const placement::Node* node = run_.place(request, &changed->peers);
  if (replaces && (node != nullptr || may_stop_early(app, instance))) {
    stop_in(&run_, *entry, instance);
    if (node == nullptr) {
      node = run_.place(request, &changed->peers);
      forecast.stops_early = forecast.stops_early || node != nullptr;
    }
  }
  if (node != nullptr) {
    ++forecast.placed[node->name];
    if (app.colocated) {
      group_agents_.emplace(core::group_of(app.name), node->id);
    }
  } else if (forecast.unplaced++ == 0) {
    forecast.reason = placement::describe(run_.rejections(request, changed->peers));
  }
}

std::string to_text(const AppForecast& forecast) {
  const std::string reason =
      forecast.reason.empty() ? "no agent that it may run on is connected" : forecast.reason;
  if (forecast.placed.empty()) {
    return forecast.unplaced == 0 ? "no node matches" : "insufficient capacity: " + reason;
  }
  constexpr std::size_t named_max = 5;
  std::string text = "capacity on ";
  std::size_t agents = 0;
  std::uint32_t placed = 0;
  for (const auto& [name, count] : forecast.placed) {
    text += agents >= named_max ? "" : (agents == 0 ? "" : ", ") + name;
    ++agents;
    placed += count;
  }
  if (agents > named_max) {
    text += " and " + std::to_string(agents - named_max) + " more";
  }
  if (forecast.unplaced != 0) {
    return text + ", for " + std::to_string(placed) + " of " +
           std::to_string(placed + forecast.unplaced) + "; then " + reason;
  }
  return forecast.stops_early ? text + ", once old instances have stopped" : text;
}

}  // namespace synod::services::forecast
