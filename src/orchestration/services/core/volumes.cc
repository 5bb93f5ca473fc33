// Volumes of instances: what is reserved for each, from its first launch until its app is taken
// down.
#include <algorithm>
#include <charconv>

#include "orchestration/services/core/containers/restarts.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/homes.h"
#include "orchestration/services/core/storage/image_volumes.h"
#include "orchestration/services/core/storage/replicated.h"

namespace synod::services::core {

namespace {

// An agent that does not offer what was reserved there, once its app is gone, is waited for so
// long.
constexpr Duration release_patience = Duration::seconds(600);
// Of one instance. Wiped volumes that are forgotten before their agent returns are set aside.
constexpr std::size_t wiped_max = 8;

void apply_and_count(const volumes::Change& change, volumes::Catalog* catalog, Quotas* quotas) {
  if (const auto* all = std::get_if<volumes::Replicated>(&change)) {
    count_replicas(catalog->replicated(), -1, quotas);
    count_replicas(*all, 1, quotas);
  }
  catalog->apply(change);
}

bool has_successor_of_home(const Core& core, const Core::Entry& entry) {
  return entry.app.keeps == Keeps::volumes &&
         std::ranges::any_of(entry.instances, [&](const auto& one) {
           return successor_of_home(core, entry.app, one.second) != nullptr;
         });
}

bool may_change_homes(const volumes::Change& change) {
  return std::holds_alternative<volumes::Listed>(change) ||
         std::holds_alternative<volumes::Placed>(change) ||
         std::holds_alternative<volumes::Replicated>(change);
}

// The apps whose instances are tied to other nodes after these changes.
std::vector<Core::Entry*> review_homes(const Core& core, const ChangeVolumes& event,
                                       std::map<std::string, Core::Entry>& apps,
                                       volumes::Catalog& catalog) {
  std::vector<Core::Entry*> changed;
  if (std::ranges::none_of(event.changes, may_change_homes)) {
    return changed;
  }
  for (auto& [name, entry] : apps) {
    if (review_image_volumes(core, entry, catalog) || has_successor_of_home(core, entry)) {
      changed.push_back(&entry);
    }
  }
  return changed;
}

struct Reservation {
  std::string app;
  std::uint32_t index = 0;
  std::int64_t generation = 0;
};

// The reverse of reservation_name().
std::optional<Reservation> parse_reservation(std::string_view name) {
  const auto read = [](std::string_view digits, auto* number) {
    const auto [end, error] =
        std::from_chars(digits.data(), digits.data() + digits.size(), *number);
    return error == std::errc() && end == digits.data() + digits.size();
  };
  Reservation parsed;
  if (const std::size_t mark = name.rfind('#'); mark != std::string_view::npos) {
    if (!read(name.substr(mark + 1), &parsed.generation)) {
      return std::nullopt;
    }
    name = name.substr(0, mark);
  }
  const std::size_t dot = name.rfind('.');
  if (dot == std::string_view::npos || !read(name.substr(dot + 1), &parsed.index)) {
    return std::nullopt;
  }
  parsed.app = std::string(name.substr(0, dot));
  return parsed;
}

bool is_only_volumes(const Kept& kept) { return kept.scalars.empty(); }

// Only in a cluster that was restored from before a move. A generation is the time of that move. An
// instance that has run since stays with its own writes.
bool has_moved_to(const Kept& kept, std::int64_t generation, const Core::Entry& entry,
                  const Instance& instance) {
  const std::int64_t known_ms = std::max(instance.staged_ms, instance.generation);
  return known_ms != 0 && known_ms < generation && !is_only_volumes(kept) && !entry.removed &&
         !entry.app.volumes.empty() && !instance.home.empty() && instance.task_id.empty();
}

void follow_move(const Offer& offer, std::int64_t generation, Instance* instance) {
  instance->generation = generation;
  instance->home = instance->agent_id = offer.agent_id;
  instance->home_name = instance->agent_name = offer.agent_name;
  instance->home_is_new = false;
}

std::string why_not_relocated(const Core::Entry& entry, std::uint32_t index,
                              const std::string& agent) {
  const auto known = entry.instances.find(index);
  if (known != entry.instances.end() && !known->second.task_id.empty()) {
    return " still has a task: stop it first";
  }
  const bool has_none = entry.removed || !is_bound_to_home(entry.app) ||
                        (entry.app.keeps != Keeps::volumes && !agent.empty());
  return has_none ? " has no volumes" : "";
}

Note relocation_note(const App& app, const Instance& instance) {
  const bool is_wiped = instance.home.empty();
  return {app.name,
          instance.index,
          is_wiped ? "wiped" : "moved",
          is_wiped ? "its volumes were discarded, as requested"
                   : "its volumes are on " + instance.home_name + " now",
          "",
          ""};
}

}  // namespace

std::string reservation_name(const std::string& instance, std::int64_t generation) {
  return generation == 0 ? instance : instance + "#" + std::to_string(generation);
}

bool needs_role(const Core& core) {
  return std::ranges::any_of(core.apps(), [](const auto& one) {
    return !one.second.app.volumes.empty() ||
           (one.second.former && !one.second.former->volumes.empty());
  });
}

bool has_volumes(const Core::Entry& entry, const Instance& instance) {
  // One that was wiped is remembered, or its successor would take what is left of its old volumes.
  const bool was_wiped = entry.removed ? instance.has_wiped_volumes : instance.generation != 0;
  return !entry.app.volumes.empty() && (!instance.home.empty() || was_wiped) &&
         !is_next(instance.index);
}

void Core::on(const ChangeVolumes& event, Effects& /*effects*/) {
  for (const volumes::Change& change : event.changes) {
    apply_and_count(change, &volumes_, &quotas_);
  }
  for (Entry* entry : review_homes(*this, event, apps_, volumes_)) {
    wait_anew(*entry);
  }
  offers_.want_again(!queue_.empty());
}

void Core::on(const Wipe& event, Effects& effects) {
  const auto app = apps_.find(event.app);
  if (app == apps_.end()) {
    effects.push_back(Reply{event.request, event.app + " does not exist any more"});
    return;
  }
  Entry& entry = app->second;
  if (event.home) {
    relocate(entry, event, effects);
    return;
  }
  std::vector<Instance*> chosen;
  for (const std::uint32_t index : event.instances) {
    const auto found = entry.instances.find(index);
    if (found != entry.instances.end() && found->second.phase == Phase::storing) {
      effects.push_back(
          Reply{event.request, found->second.task_id + " is not launched yet; try again"});
      return;
    }
    if (found != entry.instances.end() && !found->second.home.empty()) {
      chosen.push_back(&found->second);
    }
  }
  for (Instance* instance : chosen) {
    instance->next_generation = std::max(event.at_ms, instance->generation + 1);
    mark(entry, instance->index);
    unsettled_.insert({entry.app.name, instance->index});  // which ends its task
    if (instance->task_id.empty()) {
      abandon_volumes(entry, *instance);
      if (instance->phase != Phase::resting) {
        set_phase(entry, *instance, Phase::waiting, event.now);
      }
    }
    effects.push_back(Note{entry.app.name, instance->index, "wiped",
                           "its persistent volumes are deleted, as requested", "", ""});
  }
  answer_with(store(entry), event.request);
}

// An instance that is not wanted now rests, so that it finds its volumes when it is.
void Core::relocate(Entry& entry, const Wipe& event, Effects& effects) {
  const std::uint32_t index = event.instances.front();
  if (relocate_container(event, &entry)) {
    mark(entry, index);
    return answer_with(store(entry), event.request);
  }
  if (const std::string why = why_not_relocated(entry, index, event.home->first); !why.empty()) {
    return effects.push_back(Reply{event.request, event.app + why});
  }
  Instance& instance = entry.instances[index];
  instance.index = index;
  const auto& [agent, name] = *event.home;
  if (instance.home != agent) {
    give_up_volumes(entry, instance, volumes_);
    if (!entry.app.volumes.empty()) {
      instance.next_generation = std::max(event.at_ms, instance.generation + 1);
      if (instance.home.empty()) {
        instance.generation = std::exchange(instance.next_generation, 0);
      } else {
        abandon_volumes(entry, instance, event.sets_aside);
      }
    }
    strays_.add(entry.app, instance.lost_task, instance.home);
    lost_.erase(std::exchange(instance.lost_task, ""));
    instance.home = instance.agent_id = agent;
    instance.home_name = instance.agent_name = name;
    instance.home_is_new = !agent.empty() && !entry.app.volumes.empty();
    effects.push_back(relocation_note(entry.app, instance));
  }
  set_phase(entry, instance, entry.places.contains(index) ? Phase::waiting : Phase::resting,
            event.now);
  answer_with(store(entry), event.request);
}

// Precondition: it has no task. A task that returns with its agent is a stray from now on.
void Core::abandon_volumes(Entry& entry, Instance& instance, bool sets_aside) {
  if (!sets_aside) {
    if (instance.wiped.size() >= wiped_max) {
      instance.wiped.erase(instance.wiped.begin());
    }
    instance.wiped.push_back({instance.home, instance.generation});
  }
  give_up_volumes(entry, instance, volumes_);
  instance.generation = std::exchange(instance.next_generation, 0);
  instance.has_wiped_volumes = true;
  instance.home.clear();
  instance.home_is_new = false;
  lost_.erase(std::exchange(instance.lost_task, ""));
  wiping_.insert({entry.app.name, instance.index});
  offers_.want_again();
  mark(entry, instance.index);
  store(entry);
}

// Decided by the offer and the stored records alone, so that an operation that was lost is sent
// again. Volumes that no record explains are left as they are.
void Core::add_unneeded(const Offer& offer, Accept* accept) {
  for (const auto& [name, kept] : offer.kept) {
    const auto reservation = parse_reservation(name);
    if (!reservation) {
      continue;
    }
    const auto app = apps_.find(reservation->app);
    if (app == apps_.end() || !app->second.instances.contains(reservation->index)) {
      if (!kept.has_volumes) {
        accept->released.push_back(kept);
      }
      continue;
    }
    Entry& entry = app->second;
    Instance& instance = entry.instances.at(reservation->index);
    const bool is_current = reservation->generation == instance.generation;
    const bool is_home = is_current && instance.home == offer.agent_id;
    if (!kept.has_volumes) {
      // At home a task may hold the volumes. If none has ever run, a launch has failed to create
      // them, and the next one reserves again.
      const bool has_failed =
          is_home && instance.home_is_new && instance.task_id.empty() && instance.lost_task.empty();
      if (has_failed || (!is_home && !(is_current && instance.phase == Phase::storing))) {
        accept->released.push_back(kept);
      }
      if (has_failed && releasing_.contains({app->first, instance.index})) {
        erase(entry, reservation->index);
        unsettled_.insert({app->first, 0});
      }
    } else if (reservation->generation < instance.generation) {
      const WipedVolumes these{offer.agent_id, reservation->generation};
      add_superseded(entry, instance, kept, std::ranges::contains(instance.wiped, these), accept);
    } else if (has_moved_to(kept, reservation->generation, entry, instance)) {
      strays_.add(entry.app, instance.lost_task, instance.home);
      lost_.erase(std::exchange(instance.lost_task, ""));
      follow_move(offer, reservation->generation, &instance);
      mark(entry, instance.index);
      store(entry);
    } else if (is_current && instance.home.empty() && instance.task_id.empty() &&
               is_only_volumes(kept) && entry.app.cpus_milli + entry.app.mem_milli > 0) {
      ++instance.generation;  // an earlier app of this name has set them aside
      mark(entry, instance.index);
    }
  }
  if (!accept->released.empty() || !accept->set_aside.empty()) {
    offers_.want_again();  // the rest of the offer is unused
  }
}

void Core::add_superseded(Entry& entry, Instance& instance, const Kept& kept, bool is_wiped,
                          Accept* accept) {
  if (!is_wiped && is_only_volumes(kept)) {
    return;
  }
  (is_wiped ? accept->released : accept->set_aside).push_back(kept);
  if (std::exchange(instance.has_wiped_volumes, false)) {
    wiping_.erase({entry.app.name, instance.index});
    unsettled_.insert({entry.app.name, instance.index});
    mark(entry, instance.index);
    store(entry);
  }
}

// Its place is not wanted: what it has written stays, unless the app was taken down.
void Core::rest(Entry& entry, Instance& instance, Instant now) {
  const Place place{entry.app.name, instance.index};
  const bool leaves = entry.removed && !releasing_.contains(place);
  if (instance.phase != Phase::resting || leaves) {
    set_phase(entry, instance, Phase::resting, now);
    store(entry);
  }
  if (!entry.removed) {
    releasing_.erase(place);  // it is wanted again
  }
  if (leaves) {
    instance.until = now + release_patience;
    watch(entry, instance);
    releasing_.insert(place);
    offers_.want_again();
  }
}

// Instances have them already, of the size that they were given.
std::string why_not_these_volumes(const Core& core, const App& app) {
  const auto known = core.apps().find(app.name);
  const bool has_others = known != core.apps().end() && known->second.app.version != 0 &&
                          !(known->second.app.volumes == app.volumes) &&
                          (!known->second.removed || !known->second.instances.empty());
  // Their names can be predicted, and whoever has one first would keep its app off that node.
  const std::string own = as_word(app.name.substr(0, app.name.find('/') + 1));
  for (const volumes::Claim& claim : app.claims) {
    if (claim.kind == volumes::Kind::named && claim.name.contains(".anonymous.") &&
        !claim.name.starts_with(own)) {
      return claim.name + " is the name of an anonymous volume of another namespace";
    }
  }
  if (known == core.apps().end() && is_pinned_during_move(core, app)) {
    return "the volumes of " + app.name + " are being moved; try again afterwards";
  }
  if (has_others && !known->second.removed && known->second.app.labels.contains(replicas_label) &&
      known->second.app.volumes.empty()) {
    return app.name + " would start without its data: keep `replicas: 2` on its persistent volumes";
  }
  if (has_others) {
    return "the persistent volumes of " + app.name +
           " cannot be changed: delete the app first, or give the new one another name";
  }
  return known == core.apps().end() || known->second.removed
             ? why_starts_empty(core, app)
             : why_drops_image_volumes(core, known->second.app, app);
}

}  // namespace synod::services::core
