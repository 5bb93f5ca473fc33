#include "orchestration/services/core/containers/restarts.h"

#include <algorithm>

#include "orchestration/services/core/storage/bindings.h"

namespace synod::services::core {
namespace {

constexpr Duration dependency_patience = Duration::seconds(120);

bool may_await_dependency(const App& app, const Instance& instance, Instant now) {
  const auto needs_health = [](const auto& one) { return one.second == Condition::healthy; };
  return std::ranges::any_of(app.conditions, needs_health) && !app.global &&
         app.labels.contains("compose.project") && now - instance.since < dependency_patience;
}

bool is_coming_up(const Core::Entry& entry, Instant now) {
  bool starts = false;
  for (const auto& [index, one] : entry.instances) {
    if (Core::is_good(entry, one)) {
      return false;
    }
    const bool is_cut_off = !one.lost_task.empty() && !one.home.empty();
    starts = starts || (entry.places.contains(index) && !is_over(one.phase) && !is_cut_off &&
                        one.phase != Phase::resting && now - one.since < dependency_patience);
  }
  return starts;
}

// A label or a canary decides whether an app is tied to its host paths.
void follow_host_paths(const Core& core, const App& before, Core::Entry* entry) {
  const App& app = entry->app;
  const bool ties = before.keeps == Keeps::folders && app.keeps == Keeps::volumes;
  const bool releases = before.keeps == Keeps::volumes && app.keeps == Keeps::folders;
  const auto has_only_paths = [](const App& one) {
    return one.volumes.empty() && !writes_to(one, volumes::Kind::named);
  };
  const bool follows = app.labels.contains(project_label)
                           ? !app.labels.contains(pin_label) && app.layer.empty()
                           : has_only_paths(before) && has_only_paths(app);
  if (!follows || before.writes_network_volume || (!ties && !releases)) {
    return;
  }
  const volumes::Volume* data = ties && app.instances <= 1 ? directory_of(core, app) : nullptr;
  for (auto& [index, instance] : entry->instances) {
    const bool stays = ties && instance.started_ms != 0;
    instance.home = data != nullptr ? data->node.id : stays ? instance.agent_id : "";
    instance.home_name = data != nullptr ? data->node.name : stays ? instance.agent_name : "";
    instance.home_is_new = false;
  }
}

}  // namespace

bool returns_to_its_files(const App& app, const Instance& instance) {
  return !app.layer.empty() && !instance.agent_id.empty() && !is_next(instance.index) &&
         !app.global && app.keeps != Keeps::volumes && !app.labels.contains("compose.agent") &&
         !app.labels.contains("compose.oneoff") && !instance.home_is_new;
}

void keep_agents_of_containers(const Core& core, const App* before, Core::Entry* entry) {
  const App& app = entry->app;
  if (before != nullptr) {
    follow_host_paths(core, *before, entry);
  }
  if (app.keeps != Keeps::volumes || !app.volumes.empty() || before == nullptr) {
    return;
  }
  const bool may_stay = !app.colocated && app.constraints == before->constraints;
  for (auto& [index, instance] : entry->instances) {
    if (returns_to_its_files(*before, instance) && instance.lost_task.empty()) {
      const bool stays = may_stay && instance.phase != Phase::waiting;
      instance.home = stays ? instance.agent_id : "";
      instance.home_name = stays ? instance.agent_name : "";
    }
    instance.home_is_new &= !instance.home.empty();
  }
}

bool relocate_container(const Wipe& event, Core::Entry* entry) {
  const auto found = entry->instances.find(event.instances.front());
  if (entry->removed || entry->app.layer.empty() || is_bound_to_home(entry->app) ||
      found == entry->instances.end() || !found->second.task_id.empty()) {
    return false;
  }
  found->second.agent_id = event.home->first;
  found->second.agent_name = event.home->second;
  found->second.home_is_new = false;
  return true;
}

bool may_be_delayed(const App& app, const Instance& instance, Instant now) {
  return (returns_to_its_files(app, instance) && now < instance.until) ||
         may_await_dependency(app, instance, now);
}

bool awaits_dependency(const Core& core, const App& app, const Instance& instance, Instant now) {
  return may_await_dependency(app, instance, now) &&
         !core.apps().at(app.name).overrides_now().ignores_conditions &&
         std::ranges::any_of(app.conditions, [&](const auto& need) {
           const auto other = core.apps().find(need.first);
           return need.second == Condition::healthy && other != core.apps().end() &&
                  is_coming_up(other->second, now);
         });
}

bool is_stranded(const Core::Entry& entry, const Instance& instance) {
  return instance.task_id.empty() && !instance.lost_task.empty() && !instance.home.empty() &&
         entry.app.keeps == Keeps::volumes && entry.app.labels.contains("compose.project") &&
         entry.app.primary_check.empty() && !entry.app.completes &&
         entry.places.contains(instance.index);
}

std::uint32_t reachable_places(const Core::Entry& entry) {
  const auto stranded = entry.app.keeps != Keeps::volumes
                            ? 0
                            : std::ranges::count_if(entry.instances, [&](const auto& one) {
                                return is_stranded(entry, one.second);
                              });
  return static_cast<std::uint32_t>(std::ssize(entry.places) - stranded);
}

bool checks_conditions(const Core::Entry& entry) {
  return !entry.overrides_now().ignores_conditions &&
         (entry.held == 0 ||
          (entry.former && (entry.app.layer.empty() || entry.app.layer != entry.former->layer)));
}

bool renew_delay(const Core& core, const App& app, Instance& instance, Instant now,
                 Duration patience) {
  const bool has_left_agent = instance.until <= instance.since;
  if (!has_left_agent && awaits_dependency(core, app, instance, now)) {
    instance.until = now + patience;
  }
  return may_be_delayed(app, instance, now);
}

}  // namespace synod::services::core
