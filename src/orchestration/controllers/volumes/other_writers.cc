#include "orchestration/controllers/volumes/other_writers.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/containerizer/volume_seeds.h"
#include "platform/access/limits.h"

namespace synod::services::volume_ops {

std::vector<const Mounter*> writers_on(const Situation& situation, const std::string& agent_id,
                                       const AppVolume& volume) {
  std::vector<const Mounter*> found;
  for (const Mounter& one : situation.mounters) {
    if (one.agent_id == agent_id && !one.ends_by_itself && one.writes_to(volume) &&
        uses(one, volume, situation.target.place)) {
      found.push_back(&one);
    }
  }
  return found;
}

std::string names_of_writers(const Situation& situation, const std::string& agent_id,
                             const AppVolume& volume, const VolumeSet& set) {
  std::set<std::string> apps;
  for (const Mounter* one : writers_on(situation, agent_id, volume)) {
    apps.insert(one->app);
  }
  // The catalog also knows jobs and deleted apps.
  if (const volumes::Volume* known = situation.core.volumes().find({agent_id, volume.name});
      known != nullptr && known->is_live()) {
    std::ranges::transform(known->users, std::inserter(apps, apps.end()), volumes::app_of);
  }
  std::set<std::string> shown;
  for (const std::string& app : apps) {
    if (app == situation.target.app || std::ranges::contains(set.others, app, &Mounter::app)) {
      continue;
    }
    const std::string name = app.substr(app.find(':') + 1);
    const std::string place =
        app.starts_with(job_user_prefix) ? access::place_of_job(name) : "/" + name;
    shown.insert(situation.may(access::Right::see, place) ? name : "an app of another namespace");
  }
  return fmt::format("{}", fmt::join(shown, ", "));
}

const Mounter* global_keeper(const Situation& situation, const VolumeSet& set,
                             const AppVolume& volume, const std::string& to_agent) {
  const volumes::Volume* known = situation.core.volumes().find({set.agent_id, volume.name});
  if (volume.writes && known != nullptr && std::ranges::any_of(known->users, [](const auto& user) {
        return user.starts_with(job_user_prefix);
      })) {
    return nullptr;  // a job follows its volumes
  }
  const Mounter* global = nullptr;
  bool is_read = false;
  for (const Mounter& one : situation.mounters) {
    if (one.agent_id != set.agent_id ||
        !std::ranges::contains(one.volumes, volume.path, &AppVolume::path)) {
      continue;
    }
    const bool leaves = one.app == situation.target.app ||
                        std::ranges::contains(set.others, one.name(), &Mounter::name);
    if (leaves && one.writes_to(volume)) {
      return nullptr;
    }
    is_read |= leaves;
    global = one.is_global && !leaves ? &one : global;
  }
  if (global != nullptr && !is_read) {
    return global;
  }
  const std::vector<const Mounter*> there = writers_on(situation, to_agent, volume);
  const auto writer = std::ranges::find_if(there, &Mounter::is_global);
  return writer == there.end() ? nullptr : *writer;
}

bool is_only_of_global(const Situation& situation, const std::string& agent_id,
                       const AppVolume& volume) {
  if (!situation.target.app.empty() || volume.is(volumes::Kind::directory)) {
    return false;
  }
  bool is_mounted = false;
  for (const Mounter& one : situation.mounters) {
    if (one.agent_id == agent_id &&
        std::ranges::contains(one.volumes, volume.path, &AppVolume::path)) {
      if (!one.is_global) {
        return false;
      }
      is_mounted = true;
    }
  }
  return is_mounted;
}

bool is_only_of_global(const Situation& situation, const VolumeSet& set) {
  return set.pins.empty() && !set.volumes.empty() &&
         std::ranges::all_of(set.volumes, [&](const AppVolume& one) {
           return is_only_of_global(situation, set.agent_id, one);
         });
}

bool is_brought_to(const Situation& situation, const std::vector<Site>& sites,
                   const std::string& agent_id, const AppVolume& volume) {
  return std::ranges::any_of(sites, [&](const Site& site) {
    if (site.agent_id != agent_id || situation.set_of(site.instance).agent_id == agent_id) {
      return false;
    }
    const VolumeSet set = situation.moving_with(site.instance);
    const auto own = std::ranges::find(set.volumes, volume.path, &AppVolume::path);
    return own != set.volumes.end() && global_keeper(situation, set, *own, agent_id) == nullptr;
  });
}

// As the agent names it: docs/formats/volumes.md.
bool holds_data_of_others(const Situation& situation, const Operation& operation,
                          const Part& part) {
  if (part.former_agent != part.to_agent || !part.kept_for.empty()) {
    return true;
  }
  const auto is_left_within = [&](const std::string& agent, const std::string& path) {
    return agent == part.to_agent && path.starts_with(part.name + "/") &&
           !std::ranges::contains(operation.parts, path, &Part::name);
  };
  const auto is_recorded = [&](const auto& one) {
    return is_left_within(one.first.node, one.first.name);
  };
  const auto is_mounted = [&](const Mounter& one) {
    return std::ranges::any_of(one.volumes, [&](const AppVolume& volume) {
      return volume.writes && is_left_within(one.agent_id, volume.name);
    });
  };
  return part.kind == "directory" &&
         (std::ranges::any_of(situation.core.volumes().all(), is_recorded) ||
          std::ranges::any_of(situation.mounters, is_mounted));
}

std::string kept_name(const Part& part) {
  return fmt::format("{}{}{}", part.name, containerizer::set_aside_mark, part.upload.substr(0, 8));
}

// Several agents and apps may have the volume's name, but not its id.
std::string way_back(const volumes::Catalog& catalog, const Part& part) {
  const volumes::Volume* current = catalog.find({part.to_agent, part.name});
  return fmt::format(
      "warning: this has replaced the data of {0} in {1}, which is kept as {2}. To go back: synod "
      "volume backup {2} {2}.tar && synod volume restore {3} {2}.tar --yes",
      part.kept_for, part.name, kept_name(part), current == nullptr ? part.name : current->id);
}

}  // namespace synod::services::volume_ops
