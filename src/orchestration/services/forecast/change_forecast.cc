#include "orchestration/services/forecast/change_forecast.h"

#include <algorithm>
#include <utility>

#include "orchestration/services/core/eviction/drain.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/storage/bindings.h"

namespace synod::services::forecast {
namespace {

// Whether a rolling update stops the old instance when its replacement fits nowhere.
bool may_stop_early(const core::App& app, const core::Instance& old) {
  const bool has_slack = std::uint64_t{app.instances} * app.serving_min_milli + 1000 <=
                         std::uint64_t{app.instances} * 1000;
  return has_slack || std::ranges::any_of(app.ports, [&](const core::Port& port) {
           return std::ranges::contains(old.ports, core::demanded_port(app, port));
         });
}

}  // namespace

ChangeForecast::ChangeForecast(const core::Core& core, const Snapshot& snapshot,
                               std::vector<core::App> apps)
    : core_(core), run_(dry_run_of(core, snapshot)), budget_(core) {
  std::ranges::sort(apps, {}, &core::App::name);
  apps_.reserve(apps.size());
  for (core::App& app : apps) {
    lowest_ = std::min(lowest_, app.priority);
    apps_.push_back({std::move(app)});
  }
  for (const auto& [name, entry] : core.apps()) {
    lowest_ = std::min(lowest_, entry.app.priority);
  }
}

ChangeForecast ChangeForecast::of_drain(const core::Core& core, Snapshot snapshot,
                                        const std::string& agent_id) {
  std::erase_if(snapshot.nodes, [&](const placement::Node& node) { return node.id == agent_id; });
  std::vector<core::App> apps;
  for (const auto& [name, entry] : core.apps()) {
    if (core::leaves(entry, agent_id)) {
      apps.push_back(entry.app);
    }
  }
  ChangeForecast forecast(core, snapshot, std::move(apps));
  forecast.drained_ = agent_id;
  return forecast;
}

const AppForecast* ChangeForecast::of(const std::string& app) const {
  const Changed* changed = find(app);
  return changed == nullptr ? nullptr : &changed->forecast;
}

const ChangeForecast::Changed* ChangeForecast::find(const std::string& app) const {
  const auto found = std::ranges::lower_bound(
      apps_, app, {}, [](const Changed& one) -> const std::string& { return one.app.name; });
  return found == apps_.end() || found->app.name != app ? nullptr : &*found;
}

const core::Core::Entry* ChangeForecast::entry_of(const Changed& changed) const {
  const auto found = core_.apps().find(changed.app.name);
  return found == core_.apps().end() || found->second.removed ? nullptr : &found->second;
}

bool ChangeForecast::step() {
  if (prepared_ < apps_.size()) {
    prepare(&apps_[prepared_]);
    line_.emplace(apps_[prepared_].app.priority, prepared_);
    ++prepared_;
  } else if (search_ && search_->next < run_.nodes().size()) {
    continue_search(&*search_);
  } else if (search_) {
    end_search(*search_);
    search_.reset();
  } else if (!line_.empty()) {
    auto turn = line_.extract(line_.begin());
    if (Changed& changed = apps_[turn.mapped()]; !changed.starts.empty()) {
      start_next(&changed);
      line_.insert(std::move(turn));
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
      if (!runs_on || (!instance.task_id.empty() && instance.agent_id == drained_)) {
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
  const volumes::Volume* bound = instance.home.empty()
                                     ? core::bound_volume(core_, app, std::max(instance.index, 1U))
                                     : nullptr;
  // The catalog does not hear of this dry run, so it would offer a free volume to every replica.
  if (bound != nullptr &&
      (app.keeps != core::Keeps::volumes || !changed.peers.by_agent.contains(bound->node.id))) {
    request.required_agent = bound->node.id;
  } else if (app.colocated && instance.home.empty()) {
    const std::string group = core::group_of(app.name);
    const auto chosen = group_agents_.find(group);
    request.required_agent = chosen != group_agents_.end()
                                 ? chosen->second
                                 : core::agent_of_group(core_.apps(), group).agent_id;
    if (request.required_agent == drained_) {
      request.required_agent.clear();
    }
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
  const bool in_turn =
      replaces && (core::replaces_in_turn(app) || entry->app.keeps != core::Keeps::nothing ||
                   entry->app.stable_identity);
  if (in_turn) {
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
  if (node == nullptr && changed->may_preempt && app.priority > lowest_) {
    search_ = Search{changed, start.index, request};
    if (replaces && drained_.empty() && !in_turn && !may_stop_early(app, instance) &&
        core::Core::is_good(*entry, instance)) {
      search_->purpose = core::Purpose::surge;
    }
  } else {
    record(changed, request, node);
  }
}

// With the priorities that the change gives them.
const std::vector<placement::Candidate>& ChangeForecast::candidates_on(
    const std::string& agent_id) {
  const auto [known, is_new] = candidates_.try_emplace(agent_id);
  if (is_new) {
    known->second = core::candidates_on(core_, agent_id);
    for (placement::Candidate& candidate : known->second) {
      if (const Changed* changed = find(core_.look_up(candidate.task).first->app.name)) {
        candidate.priority = changed->app.priority;
      }
    }
  }
  return known->second;
}

void ChangeForecast::continue_search(Search* search) {
  const placement::Node& node = run_.nodes()[search->next++];
  std::optional<placement::Preemption>& best = search->best;
  std::vector<placement::Candidate> left = candidates_on(node.id);
  std::erase_if(left, [&](const auto& one) { return !run_.has_task(one.task, node); });
  auto here = run_.preempt_on(search->request, search->changed->peers, node,
                              budget_.rate(std::move(left), search->request, search->purpose));
  if (here && (!best || here->cost < best->cost)) {
    best = std::move(here);
  }
  if (best && best->cost <= placement::Preemption::Cost::least(lowest_)) {
    search->next = SIZE_MAX;  // no other node can be cheaper
  }
}

void ChangeForecast::end_search(const Search& search) {
  Changed* changed = search.changed;
  if (!search.best) {
    changed->may_preempt = core::is_bound_to_home(changed->app) || changed->app.global;
    record(changed, search.request, nullptr);
    return;
  }
  for (const placement::Candidate& victim : search.best->victims) {
    run_.release(victim.task, search.best->agent_id, victim.allocation);
    budget_.take(victim.task);
    if (const auto [entry, instance] = core_.look_up(victim.task); entry != nullptr) {
      const core::App& app = entry->app;
      changed->forecast.victims.push_back(
          {app.name,
           app.name.starts_with(core::run_prefix)
               ? "a run of " + core::shown_name(app)
               : app.name + "." + std::to_string(core::place_of(instance->index)),
           instance->agent_name, victim.harm});
    }
  }
  record(changed, search.request, run_.place(search.request, &changed->peers));
  const core::Core::Entry* entry = entry_of(*changed);
  if (entry != nullptr && entry->instances.contains(search.index)) {
    stop_in(&run_, *entry, entry->instances.at(search.index));
  }
}

void ChangeForecast::record(Changed* changed, const placement::Request& request,
                            const placement::Node* node) {
  AppForecast& forecast = changed->forecast;
  if (node != nullptr) {
    ++forecast.placed[node->name];
    if (changed->app.colocated) {
      group_agents_.emplace(core::group_of(changed->app.name), node->id);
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
  // Their apps are not named: the caller may not be allowed to see them.
  if (!forecast.victims.empty()) {
    text += ", by preempting " + std::to_string(forecast.victims.size()) +
            (forecast.victims.size() == 1 ? " instance" : " instances") + " of lower priority";
  }
  if (forecast.unplaced != 0) {
    return text + ", for " + std::to_string(placed) + " of " +
           std::to_string(placed + forecast.unplaced) + "; then " + reason;
  }
  return forecast.stops_early ? text + ", once old instances have stopped" : text;
}

}  // namespace synod::services::forecast
