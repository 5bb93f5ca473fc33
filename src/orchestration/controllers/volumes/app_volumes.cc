#include "orchestration/controllers/volumes/app_volumes.h"

#include <algorithm>

#include "orchestration/containerizer/volume_seeds.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/image_volumes.h"
#include "orchestration/services/core/storage/replicated.h"
#include "platform/access/limits.h"

namespace synod::services::volume_ops {
namespace {

std::string path_on_agent(volumes::Kind kind, const std::string& name) {
  return kind == volumes::Kind::directory ? name : std::string(named_directory) + name;
}

void locate(const core::Core& core, const core::Core::Entry& entry, Mounter* mounter) {
  for (const std::uint32_t index : {mounter->instance, mounter->instance + core::next_place}) {
    const auto found = entry.instances.find(index);
    if (found == entry.instances.end()) {
      continue;
    }
    const core::Instance& one = found->second;
    const bool is_at_home = mounter->is_tied && (!one.home.empty() || one.task_id.empty() ||
                                                 entry.app.keeps != core::Keeps::volumes);
    mounter->has_task |= !one.task_id.empty();
    mounter->has_run |=
        one.phase == core::Phase::running || (!one.home.empty() && !one.home_is_new);
    if (mounter->agent_id.empty()) {
      mounter->agent_id = is_at_home ? one.home : one.agent_id;
      mounter->agent_name = is_at_home ? one.home_name : one.agent_name;
    }
  }
  if (mounter->has_task || (mounter->is_tied && !mounter->agent_id.empty())) {
    return;
  }
  if (const volumes::Volume* bound = core::bound_volume(core, entry.app, mounter->instance)) {
    mounter->agent_id = bound->node.id;
    mounter->agent_name = bound->node.name;
  }
}

// A definition can name the volume of another namespace, but its agent starts no such task. A
// replicated app runs on its own volume of that name.
void drop_foreign_volumes(const core::Core& core, Mounter* mounter) {
  const core::Core::Entry& entry = core.apps().at(mounter->app);
  const auto runs_with = [&](const std::string& name) {
    const auto one = entry.instances.find(mounter->instance);
    return one != entry.instances.end() && one->second.phase == core::Phase::running &&
           std::ranges::contains(core::Core::ran(entry, one->second).claims, name,
                                 &volumes::Claim::name);
  };
  std::erase_if(mounter->volumes, [&](const AppVolume& volume) {
    const volumes::Volume* known = core.volumes().find({mounter->agent_id, volume.name});
    return volume.is(volumes::Kind::named) && known != nullptr &&
           !volumes::is_visible(*known, mounter->place) &&
           (core::replication_of(core, entry.app) != nullptr ||
            (!known->users.contains(core::user_of(entry.app, mounter->instance).name) &&
             !runs_with(volume.name)));
  });
}

// A stopped service with a pin has no record of its agent, and that agent may have been removed.
void locate_by_pins(const core::Core& core, const std::map<std::string, std::string>& agents,
                    std::vector<Mounter>* all) {
  std::map<std::string, std::string> by_pin;
  const auto value_of = [](const Mounter& one) { return one.pin.substr(one.pin.find('=') + 1); };
  for (const Mounter& one : *all) {
    if (!one.pin.empty() && !one.agent_id.empty() && (one.has_task || one.is_tied)) {
      by_pin.emplace(one.pin, one.agent_id);
    }
  }
  for (const Mounter& one : *all) {
    for (const AppVolume& volume : one.pin.empty() ? std::vector<AppVolume>() : one.volumes) {
      for (const volumes::Volume* known : core.volumes().named(volume.name)) {
        if (known->node.name == value_of(one) && !agents.contains(value_of(one))) {
          by_pin.emplace(one.pin, known->node.id);
        }
      }
    }
  }
  for (Mounter& one : *all) {
    if (!one.pin.empty() && !one.has_task && (!one.is_tied || one.agent_id.empty())) {
      one.agent_name = value_of(one);
      one.agent_id = by_pin.contains(one.pin)          ? by_pin[one.pin]
                     : agents.contains(one.agent_name) ? agents.at(one.agent_name)
                                                       : one.agent_name;
      drop_foreign_volumes(core, &one);
    }
  }
}

}  // namespace

bool Mounter::mounts(const std::string& named) const {
  return std::ranges::any_of(volumes, [&named](const AppVolume& one) {
    return one.is(volumes::Kind::named) && one.name == named;
  });
}

bool Mounter::writes_to(const AppVolume& volume) const {
  return std::ranges::any_of(
      volumes, [&volume](const AppVolume& one) { return one.writes && one.path == volume.path; });
}

bool is_stateful(const core::Core::Entry& entry) {
  return core::is_bound_to_home(entry.app) && !entry.removed &&
         !entry.app.name.starts_with(core::run_prefix);
}

Mounter mounter_of(const core::Core& core, const core::Core::Entry& entry, std::uint32_t instance) {
  const core::App& app = entry.app;
  Mounter mounter{app.name, instance, core::user_of(app, instance).place};
  mounter.is_tied = core::is_bound_to_home(app);
  mounter.ends_by_itself = entry.removed || app.name.starts_with(core::run_prefix) ||
                           app.labels.contains(core::one_off_label);
  mounter.can_stop = app.instances == 0 || app.pod.empty();
  mounter.is_global = app.global && app.instances != 0;
  if (const auto pin = app.labels.find(core::pin_label); pin != app.labels.end()) {
    mounter.pin = core::group_of(app.name) + " " + pin->second;
  }
  const auto known = entry.instances.find(instance);
  const std::string reservation =
      known == entry.instances.end()
          ? ""
          : core::reservation_name(mounter.name(), known->second.generation);
  for (const core::Volume& volume : app.volumes) {
    mounter.volumes.push_back({volumes::Kind::persistent, volume.path,
                               containerizer::seed_path(core::as_word(mounter.name()), volume.path),
                               mounter.name(), true, reservation,
                               volume.type == core::DiskType::root});
  }
  const bool has_own_paths = !mounter.pin.empty() || (mounter.is_tied && !app.global);
  for (const volumes::Claim& claim : app.claims) {
    if (claim.kind == volumes::Kind::named ||
        (claim.kind == volumes::Kind::directory && has_own_paths)) {
      mounter.volumes.push_back({claim.kind, claim.name, path_on_agent(claim.kind, claim.name),
                                 mounter.name(), claim.writes});
    }
  }
  locate(core, entry, &mounter);
  drop_foreign_volumes(core, &mounter);
  return mounter;
}

std::vector<Mounter> all_mounters(const core::Core& core,
                                  const std::map<std::string, std::string>& agents) {
  std::vector<Mounter> all;
  for (const auto& [name, entry] : core.apps()) {
    if (!core::is_bound_to_home(entry.app) && entry.app.claims.empty() &&
        !entry.app.labels.contains(core::project_label)) {
      continue;
    }
    std::set<std::uint32_t> numbers;
    for (const auto& [index, instance] : entry.instances) {
      numbers.insert(core::place_of(index));
    }
    for (const std::uint32_t number : numbers.empty() ? std::set{1U} : numbers) {
      all.push_back(mounter_of(core, entry, number));
    }
  }
  locate_by_pins(core, agents, &all);
  for (Mounter& one : all) {
    const std::string user = core::holder_of(core.apps().at(one.app).app, one.instance).name;
    for (const volumes::Volume* volume : core.volumes().anonymous_of(user)) {
      if (volume->node.id == one.agent_id && volume->state != volumes::State::deleting) {
        one.volumes.push_back(app_volume_of(*volume));
        one.volumes.back().mounted_by = one.name();
      }
    }
  }
  return all;
}

AppVolume app_volume_of(const volumes::Volume& volume) {
  return {volume.kind, volume.name, path_on_agent(volume.kind, volume.name),
          volume.users.empty() ? "" : *volume.users.begin()};
}

bool uses(const Mounter& mounter, const AppVolume& volume, const std::string& place) {
  // Anybody can put the name of another team's volume into an app.
  if (!mounter.has_run && access::top_of(mounter.place) != access::top_of(place) &&
      (volumes::namespace_of(mounter.place) != "/" || volumes::namespace_of(place) != "/")) {
    return false;
  }
  return std::ranges::any_of(mounter.volumes, [&](const AppVolume& own) {
    if (!own.is(volumes::Kind::directory) || !volume.is(volumes::Kind::directory)) {
      return own.path == volume.path;
    }
    return core::is_within(own.path, volume.path) ||
           (core::is_within(volume.path, own.path) &&
            core::group_of(mounter.app) == core::group_of(volume.mounted_by));
  });
}

std::string anonymous_owner(const std::string& app) {
  return "/" + core::group_of(app) + ":" + app.substr(app.rfind('/') + 1);
}

}  // namespace synod::services::volume_ops
