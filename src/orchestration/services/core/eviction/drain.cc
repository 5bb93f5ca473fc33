#include "orchestration/services/core/eviction/drain.h"

#include <algorithm>

#include "orchestration/services/core/eviction/rule.h"
#include "orchestration/services/core/failover/primary.h"
#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/storage/replicated.h"

namespace synod::services::core {
namespace {

bool has_task_on(const Instance& instance, const std::string& agent_id) {
  return !instance.task_id.empty() && instance.agent_id == agent_id;
}

bool is_guarded_on(const Core::Entry& entry, const std::string& agent_id) {
  return entry.app.min_available != 0 && !entry.removed && entry.tasks_on.contains(agent_id);
}

}  // namespace

// What has its volumes there ends with the drain, and waits. A global app serves until then.
bool leaves(const Core::Entry& entry, const std::string& agent_id) {
  return !entry.removed && is_service(entry.app) && !entry.app.global &&
         entry.app.keeps != Keeps::volumes && entry.reads_volume_on != agent_id &&
         entry.tasks_on.contains(agent_id);
}

bool has_unmoved(const Core::Entry& entry, const std::string& agent_id) {
  return std::ranges::any_of(entry.instances, [&](const auto& one) {
    return has_task_on(one.second, agent_id) && !one.second.must_move && !is_evicted(one.second);
  });
}

std::vector<std::uint32_t> evictable_on(const Core& core, const Core::Entry& entry,
                                        const std::string& agent_id) {
  std::vector<std::uint32_t> indices;
  if (!is_guarded_on(entry, agent_id)) {
    return indices;
  }
  Availability left(core, entry, nominated_victims(core));
  for (const bool is_primary : {false, true}) {
    for (const auto& [index, instance] : entry.instances) {
      if (claims_primary(instance) == is_primary && has_task_on(instance, agent_id) &&
          is_alive(instance) && !is_evicted(instance) && left.allows(instance, Purpose::required)) {
        left.take(instance.task_id);
        indices.push_back(index);
      }
    }
  }
  return indices;
}

std::vector<DrainWait> guarded_apps_on(const Core& core, const std::string& agent_id) {
  std::vector<DrainWait> waits;
  for (const auto& [name, entry] : core.apps()) {
    if (const volumes::Replication* copies = replication_of(core, entry.app);
        copies != nullptr && copies->primary.id == agent_id && !entry.places.empty()) {
      const bool is_alone = copies->standby.id.empty();
      waits.push_back({name,
                       is_alone ? "this node has the only current copy of the volumes of " + name
                                : name + " switches over to " + copies->standby.name,
                       is_alone});
    }
    if (!is_guarded_on(entry, agent_id)) {
      continue;
    }
    std::set<std::uint32_t> places;
    for (const auto& [index, instance] : entry.instances) {
      if (has_task_on(instance, agent_id) && instance.phase != Phase::stopping) {
        places.insert(place_of(index));
      }
    }
    if (!places.empty()) {
      const std::string why = why_not_evict(core, entry, places);
      waits.push_back({name, why.empty() ? name + " is being stopped" : why, !why.empty()});
    }
  }
  return waits;
}

std::vector<DrainWait> runs_on(const Core& core, const std::string& agent_id) {
  std::vector<DrainWait> waits;
  for (const auto& [name, entry] : core.apps()) {
    if (!entry.removed && !is_service(entry.app) && entry.tasks_on.contains(agent_id)) {
      waits.push_back({name, "a run of " + shown_name(entry.app) + " has not finished"});
    }
  }
  return waits;
}

}  // namespace synod::services::core
