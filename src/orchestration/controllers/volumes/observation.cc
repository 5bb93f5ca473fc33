#include "orchestration/controllers/volumes/observation.h"

#include <algorithm>

#include "orchestration/controllers/volumes/restarts.h"
#include "orchestration/services/core/eviction/at_most_once.h"
#include "orchestration/services/core/eviction/rule.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/suspensions/suspensions.h"
#include "platform/access/limits.h"

namespace synod::services::volume_ops {
namespace {

std::string eviction_wait(const core::Core& core, const Operation& operation, const View& view) {
  std::map<std::string, Instances> stopped;
  if (operation.stops && view.app.is_stateful && view.app.instances != 0) {
    stopped[operation.app] = instances_to_stop(operation, view.app);
  }
  for (const Site& other : operation.others) {
    if (view.others.contains(other.app) && view.others.at(other.app).instances != 0) {
      stopped[other.app].insert(other.instance);
    }
  }
  for (const auto& [app, instances] : stopped) {
    const core::Core::Entry& entry = core.apps().at(app);
    if (std::string why =
            core::why_not_evict(core, entry, instances.empty() ? entry.places : instances);
        !why.empty()) {
      return why;
    }
  }
  return "";
}

std::string name_for_caller(const Operation& operation, const core::App& app,
                            const std::string& place) {
  return !operation.is_restricted || access::top_of(place) == access::top_of(operation.place)
             ? core::shown_name(app)
             : "an app of another namespace";
}

// A suspension would run such a command twice. The operation's own app may also be a server that
// only has `restartPolicy: never`, and would never end.
void find_running_commands(const core::Core& core, const Operation& operation, View* view) {
  for (const Restart& one : restarts_of(core, operation)) {
    const core::App& app = core.apps().at(one.app).app;
    const bool is_own =
        one.app == operation.app || std::ranges::contains(operation.after, one.app, &Site::app);
    if (core::runs_once(app) && (!is_own || app.completes || core::runs_at_most_once(app) ||
                                 app.labels.contains(core::like_label))) {
      view->running_job = name_for_caller(operation, app, "/" + one.app);
    }
  }
}

// Whether the instance has one of the operation's volumes, and is not suspended for it.
bool is_unplanned_user(const Operation& operation, const Mounter& one) {
  const bool would_stay = operation.kind == Kind::move && one.is_tied && one.has_run;
  return !other_instances(operation, one.app).contains(one.instance) &&
         std::ranges::any_of(operation.parts, [&](const Part& part) {
           const AppVolume volume = app_volume_of(
               {.kind = part.kind == "named" ? volumes::Kind::named : volumes::Kind::directory,
                .name = part.name});
           const bool is_at_source = !one.agent_id.empty() && one.agent_id == part.from_agent;
           return part.can_be_shared() && uses(one, volume, operation.place) &&
                  (one.has_task ? is_at_source || one.agent_id == part.to_agent
                                : is_at_source && would_stay);
         });
}

// Its launch fails until the operation has brought the volume to its node.
bool lacks_volume(const core::Core& core, const Operation& operation, const Mounter& one) {
  return std::ranges::any_of(operation.parts, [&](const Part& part) {
    return one.agent_id == part.to_agent && one.mounts(part.name) &&
           core.volumes().find({part.to_agent, part.name}) == nullptr;
  });
}

void find_unplanned_users(const core::Core& core, Operation operation, View* view) {
  std::erase_if(operation.parts,
                [&](const Part& one) { return operation.is_live && !one.is_held; });
  if (operation.parts.empty()) {
    return;
  }
  const auto is_affected = [&operation](const volumes::Claim& claim) {
    return (claim.writes || claim.kind == volumes::Kind::named) &&
           std::ranges::contains(operation.parts, claim.name, &Part::name);
  };
  for (const auto& [name, entry] : core.apps()) {
    if (name == operation.app || std::ranges::none_of(entry.app.claims, is_affected)) {
      continue;
    }
    for (const auto& [index, instance] : entry.instances) {
      const Mounter one = mounter_of(core, entry, core::place_of(index));
      if (is_unplanned_user(operation, one) && (!operation.is_live || one.ends_by_itself)) {
        const bool ends =
            one.ends_by_itself || (one.has_task && core::runs_once(entry.app)) ||
            (instance.phase != core::Phase::running && lacks_volume(core, operation, one));
        (ends ? view->running_job : view->new_user) =
            name_for_caller(operation, entry.app, one.place);
      }
    }
  }
}

void find_started_users(const core::Core& core, const Operation& operation, View* view) {
  const auto is_affected = [&operation](const volumes::Claim& claim) {
    return std::ranges::contains(operation.parts, claim.name, &Part::name);
  };
  for (const auto& [name, entry] : core.apps()) {
    const bool is_paused = std::ranges::any_of(entry.suspensions, [](const auto& one) {
      return one.second.instances.empty();  // as `compose up` does for a refresh
    });
    if (entry.app.instances != 0 && !is_paused &&
        std::ranges::any_of(entry.app.claims, is_affected) &&
        access::top_of(mounter_of(core, entry, 1).place) == access::top_of(operation.place)) {
      view->new_user = core::shown_name(entry.app);
    }
  }
}

}  // namespace

AppView app_view_of(const core::Core& core, const Operation& operation, const std::string& app) {
  AppView view;
  view.is_changing = core.is_taking();
  const auto found = core.apps().find(app);
  if (found == core.apps().end()) {
    return view;
  }
  const core::Core::Entry& entry = found->second;
  view.is_stateful =
      is_stateful(entry) || (!entry.removed && (!entry.app.claims.empty() ||
                                                entry.app.labels.contains(core::project_label)));
  view.instances = entry.removed ? 0 : entry.app.instances;
  if (const auto pin = entry.app.labels.find(core::pin_label);
      pin != entry.app.labels.end() && !entry.removed) {
    view.pin = pin->second;
  }
  if (entry.instances.empty()) {
    view.homes[1] = mounter_of(core, entry, 1).agent_id;
  }
  for (const auto& [index, instance] : entry.instances) {
    const Mounter one = mounter_of(core, entry, core::place_of(index));
    view.homes[one.instance] = one.agent_id;
    if (one.has_task) {
      view.with_task.insert(one.instance);
    }
  }
  if (const auto own = entry.suspensions.find(operation.id); own != entry.suspensions.end()) {
    view.suspended = own->second.instances;
    view.stays_suspended = own->second.is_half_done;
  }
  view.has_half_done_work = core::has_half_done_suspension(entry);
  return view;
}

View view_of(const core::Core& core, const Operation& operation) {
  View view;
  view.app = app_view_of(core, operation, operation.app);
  const auto add = [&](const std::string& app) {
    if (app != operation.app && core.apps().contains(app) && !view.others.contains(app)) {
      view.others[app] = app_view_of(core, operation, app);
    }
  };
  for (const Site& other : operation.others) {
    add(other.app);
  }
  for (const auto& [app, pin] : operation.pins) {
    add(app);
  }
  if (operation.step == Step::stopping) {
    view.eviction_wait = eviction_wait(core, operation, view);
    find_running_commands(core, operation, &view);
  }
  if (operation.step == Step::stopping || operation.step == Step::copying) {
    find_unplanned_users(core, operation, &view);
  }
  if (operation.if_stopped && operation.step <= Step::stopping) {
    find_started_users(core, operation, &view);
  }
  return view;
}

std::set<volumes::Key> keys_of(const Operation& operation) {
  std::set<volumes::Key> keys;
  for (const Part& part : operation.parts) {
    for (const std::string& agent : {part.from_agent, part.to_agent}) {
      if (part.can_be_shared() && !agent.empty() && (!operation.is_live || part.is_held)) {
        keys.insert({agent, part.name});
      }
    }
  }
  return keys;
}

}  // namespace synod::services::volume_ops
