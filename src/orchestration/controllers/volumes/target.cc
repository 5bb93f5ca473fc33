#include "orchestration/controllers/volumes/target.h"

#include <algorithm>
#include <charconv>

#include "orchestration/services/core/names.h"
#include "platform/access/limits.h"

namespace synod::services::volume_ops {
namespace {

void add_volume(const AppVolume& volume, VolumeSet* set) {
  const auto known = std::ranges::find(set->volumes, volume.path, &AppVolume::path);
  if (known == set->volumes.end()) {
    set->volumes.push_back(volume);
  } else if (volume.writes && !known->writes) {
    *known = volume;
  }
}

void add_volumes_of(const Mounter& mounter, VolumeSet* set) {
  set->agent_id = mounter.agent_id;
  set->agent_name = mounter.agent_name;
  set->has_task |= mounter.has_task;
  if (!mounter.pin.empty()) {
    set->pins.insert(mounter.pin);
  }
  for (const AppVolume& volume : mounter.volumes) {
    add_volume(volume, set);
  }
}

Target app_target(const Situation& situation, const core::App& app) {
  Target target;
  target.name = target.app = app.name;
  target.place = "/" + app.name;
  target.is_pod = !app.pod.empty();
  target.is_global = app.global;
  target.is_tied = core::is_bound_to_home(app) || app.labels.contains(core::pin_label);
  target.instances = app.instances;
  for (const Mounter& one : situation.mounters) {
    if (one.app == app.name) {
      add_volumes_of(one, &target.sets[one.instance]);
    }
  }
  return target;
}

// As while its apps exist, a shared volume is known by the instance that takes it along. The user
// "APP.0" stands for containers on any node.
AppVolume as_known_by_its_writer(const volumes::Volume& volume) {
  AppVolume one = app_volume_of(volume);
  const auto writer = std::ranges::find_if(volume.users, [&volume](const std::string& user) {
    return !volume.users.contains(volumes::app_of(user) + ".0");
  });
  if (writer != volume.users.end()) {
    one.mounted_by = *writer;
  }
  return one;
}

// One set for each agent. Replicas' copies are numbered in the order of their instances.
Target target_of(std::string name, std::string place, const volumes::Catalog::Found& recorded,
                 const std::vector<const Mounter*>& members) {
  std::map<std::string, VolumeSet> by_agent;
  std::set<std::string> apps;
  // A global service has an empty volume of that name wherever no other writes to it.
  std::set<volumes::Key> only_read;
  for (const Mounter* member : members) {
    apps.insert(member->app);
    Mounter one = *member;
    std::erase_if(one.volumes, [&](const AppVolume& volume) {
      const bool is_left_out = one.is_global && !volume.writes && volume.is(volumes::Kind::named);
      if (is_left_out) {
        only_read.insert({one.agent_id, volume.name});
      }
      return is_left_out;
    });
    if (!one.agent_id.empty() && (!one.volumes.empty() || !one.pin.empty())) {
      add_volumes_of(one, &by_agent[one.agent_id]);
    }
  }
  for (const volumes::Volume* volume : recorded) {
    const AppVolume one = as_known_by_its_writer(*volume);
    const bool is_left_behind = one.is(volumes::Kind::named)
                                    ? !volume->is_written && only_read.contains(volume->key())
                                    : apps.contains(volumes::app_of(one.mounted_by));
    if ((volume->is_live() || volume->state == volumes::State::lost) && !is_left_behind) {
      VolumeSet& set = by_agent[volume->node.id];
      set.agent_id = volume->node.id;
      set.agent_name = volume->node.name;
      add_volume(one, &set);
    }
  }
  std::multimap<std::string, VolumeSet> ordered;
  for (const auto& [agent, set] : by_agent) {
    ordered.emplace(set.volumes.empty() ? "~" : set.volumes.front().mounted_by, set);
  }
  Target target;
  target.name = std::move(name);
  target.place = std::move(place);
  for (const auto& [user, set] : ordered) {
    target.sets.emplace(target.sets.size() + 1, set);
  }
  return target;
}

Target project_target(const Situation& situation, const std::string& group) {
  std::vector<const Mounter*> members;
  for (const Mounter& one : situation.mounters) {
    if (core::group_of(one.app) == group && !one.ends_by_itself &&
        situation.core.apps().at(one.app).app.labels.contains(core::project_label)) {
      members.push_back(&one);
    }
  }
  // A shared volume is known by the service that takes it along.
  std::ranges::stable_partition(members, [](const Mounter* one) { return !one->is_global; });
  return target_of(group, "/" + group,
                   situation.core.volumes().owned_by({volumes::Owner::Kind::project, group}),
                   members);
}

Target job_target(const Situation& situation, const std::string& id) {
  volumes::Catalog::Found written;
  for (const auto& [key, volume] : situation.core.volumes().all()) {
    if (volume.users.contains(std::string(job_user_prefix) + id + ".1")) {
      written.push_back(&volume);
    }
  }
  return target_of(id, access::place_of_job(id), written, {});
}

Result<Target> volume_target(const Situation& situation) {
  const Request& request = situation.request;
  volumes::Catalog::Found found;
  volumes::Catalog::Found set_aside;
  for (const auto& [key, volume] : situation.core.volumes().all()) {
    const bool is_meant = request.volume_id.empty()
                              ? volume.name == request.target || volume.id == request.target
                              : volume.id == request.volume_id;
    if (!is_meant || !situation.pass.may(access::Right::read, place_of(volume))) {
      continue;
    }
    if (volume.is_live() || volume.state == volumes::State::lost) {
      found.push_back(&volume);
    } else if (volume.state == volumes::State::set_aside && volume.kind == volumes::Kind::named &&
               request.kind == Kind::backup) {
      set_aside.push_back(&volume);
    }
  }
  found = found.empty() ? set_aside : found;
  if (found.size() > 1) {
    return Error{ErrorCode::invalid_argument,
                 "several agents have a volume named " + request.target +
                     "; name its app, or its id from `synod volume ls -o json`"};
  }
  if (found.empty()) {
    return Error{ErrorCode::not_found, "there is no app \"" + request.target + "\" with volumes"};
  }
  const volumes::Volume& volume = *found.front();
  Target target;
  target.name = volume.name;
  target.place = place_of(volume);
  target.sets[1] = {volume.node.id, volume.node.name, false, {app_volume_of(volume)}};
  return target;
}

Target import_target(const Situation& situation) {
  const Request& request = situation.request;
  const std::string place = access::place_of_app(request.path);
  for (const Mounter& one : situation.mounters) {
    if (one.is_tied && !one.ends_by_itself && one.mounts(request.volume) &&
        core::is_within(one.app, place.substr(1)) &&
        situation.pass.may(access::Right::read, one.place)) {
      return app_target(situation, situation.core.apps().at(one.app).app);
    }
  }
  Target target;
  target.name = request.volume;
  target.place = place;
  target.sets[request.instance.value_or(1)].volumes = {app_volume_of({.name = request.volume})};
  return target;
}

}  // namespace

std::string place_of(const volumes::Volume& volume) {
  return volume.owner.kind == volumes::Owner::Kind::project ? "/" + volume.owner.name
         : volume.name_space.empty()                        ? "/"
                                                            : volume.name_space;
}

bool Situation::may(access::Right right, const std::string& place) const {
  return pass.may(right, place) &&
         (!request.is_restricted || access::top_of(place) == access::top_of(target.place));
}

std::vector<Mounter> Situation::companions() const {
  std::vector<Mounter> found;
  for (const std::string& name : request.with_instances) {
    const auto known = std::ranges::find(mounters, name, &Mounter::name);
    const auto entry = core.apps().find(volumes::app_of(name));
    std::uint32_t number = 0;
    std::from_chars(name.data() + (name.rfind('.') + 1), name.data() + name.size(), number);
    if (known != mounters.end()) {
      found.push_back(*known);
    } else if (entry != core.apps().end() && is_stateful(entry->second) && number != 0 &&
               number < core::next_place) {
      found.push_back(mounter_of(core, entry->second, number));
    }
  }
  return found;
}

volumes::Catalog::Found Situation::recorded() const {
  if (scope) {
    return *scope;
  }
  volumes::Catalog::Found all;
  for (const auto& [key, volume] : core.volumes().all()) {
    all.push_back(&volume);
  }
  return all;
}

volumes::Catalog::Found Situation::idle_companions() const {
  volumes::Catalog::Found found =
      request.with_volumes.empty() ? volumes::Catalog::Found() : recorded();
  std::erase_if(found, [this](const volumes::Volume* one) {
    return !request.with_volumes.contains(one->id) || one->kind != volumes::Kind::named ||
           (!one->is_live() && one->state != volumes::State::lost);
  });
  return found;
}

VolumeSet Situation::set_of(std::uint32_t number) const {
  VolumeSet set;
  if (const auto found = target.sets.find(number); found != target.sets.end()) {
    set = found->second;
  } else if (!target.app.empty()) {
    add_volumes_of(mounter_of(core, core.apps().at(target.app), number), &set);
  }
  for (const Mounter& one : companions()) {
    for (const AppVolume& volume : one.volumes) {
      add_volume(volume, &set);
    }
  }
  for (const volumes::Volume* one : idle_companions()) {
    if (one->node.id == set.agent_id) {
      add_volume(app_volume_of(*one), &set);
    }
  }
  return set;
}

Status check_companions(const Situation& situation) {
  const std::vector<Mounter> companions = situation.companions();
  for (const std::string& name : situation.request.with_instances) {
    const auto one = std::ranges::find(companions, name, &Mounter::name);
    if (one == companions.end() || !situation.may(access::Right::change, one->place)) {
      return Error{ErrorCode::not_found, "there is no instance \"" + name + "\" with volumes"};
    }
  }
  const volumes::Catalog::Found idle = situation.idle_companions();
  for (const std::string& id : situation.request.with_volumes) {
    const auto one = std::ranges::find(idle, id, &volumes::Volume::id);
    if (one == idle.end() || !situation.may(access::Right::change, place_of(**one))) {
      return Error{ErrorCode::not_found, "there is no named volume with the id \"" + id + "\""};
    }
  }
  return companions.empty() || !situation.target.app.empty()
             ? Status()
             : Error{ErrorCode::invalid_argument, "with_instances needs an app"};
}

VolumeSet Situation::moving_with(std::uint32_t number) const {
  VolumeSet set = set_of(number);
  // The backup of one app has no data for the other volumes of its neighbours.
  const bool takes_all = request.kind == Kind::move || target.app.empty() || !set.pins.empty();
  const auto is_covered = [&set](const AppVolume& one) {
    return std::ranges::contains(set.volumes, one.path, &AppVolume::path);
  };
  // A writer that still has its data does not follow a reader onto the data of a backup.
  const auto keeps_its_data = [&](const Mounter& one) {
    return request.kind == Kind::restore && facts.is_reachable(set.agent_id) &&
           std::ranges::any_of(set.volumes, [&one](const AppVolume& volume) {
             return volume.is(volumes::Kind::named) && !volume.writes && one.writes_to(volume);
           });
  };
  if (set.agent_id.empty()) {
    set.others = companions();
  }
  std::set<const Mounter*> taken;
  for (bool has_grown = !set.agent_id.empty(); std::exchange(has_grown, false);) {
    for (const Mounter& one : mounters) {
      if (one.agent_id != set.agent_id || one.app == target.app || one.ends_by_itself ||
          taken.contains(&one)) {
        continue;
      }
      const bool shares = std::ranges::any_of(set.volumes, [&](const AppVolume& volume) {
        return uses(one, volume, target.place) &&
               (!volume.is(volumes::Kind::directory) ||
                (volume.writes && core::group_of(one.app) == core::group_of(volume.mounted_by)));
      });
      if (set.pins.contains(one.pin) || request.with_instances.contains(one.name()) ||
          (shares && !one.is_global && !keeps_its_data(one) &&
           (takes_all || (one.pin.empty() && std::ranges::all_of(one.volumes, is_covered))))) {
        taken.insert(&one);
        set.others.push_back(one);
        add_volumes_of(one, &set);
        has_grown = true;
      }
    }
  }
  return set;
}

Result<Target> find_target(const Situation& situation) {
  const Request& request = situation.request;
  const std::string& name = request.target;
  if (request.kind == Kind::import) {
    return import_target(situation);
  }
  const bool removes = request.kind == Kind::remove;
  if (const auto entry = situation.core.apps().find(name);
      entry != situation.core.apps().end() && !entry->second.removed &&
      !name.starts_with(core::run_prefix) && situation.pass.may(access::Right::read, "/" + name)) {
    const core::App& app = entry->second.app;
    const bool may_have_some =
        app.labels.contains(core::project_label) || !core::recorded_claims(app).empty();
    if (is_stateful(entry->second) || (may_have_some && !removes)) {
      return app_target(situation, app);
    }
  }
  if (removes) {
    return Error{ErrorCode::not_found, "there is no app \"" + name + "\" with volumes"};
  }
  for (const auto find : {project_target, job_target}) {
    if (Target target = name.empty() ? Target() : find(situation, name);
        !target.sets.empty() && situation.pass.may(access::Right::read, target.place)) {
      return target;
    }
  }
  return volume_target(situation);
}

}  // namespace synod::services::volume_ops
