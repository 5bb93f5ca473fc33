#include "orchestration/controllers/volumes/superseded.h"

#include <algorithm>

#include "orchestration/containerizer/volumes/superseded.h"
#include "orchestration/services/core/storage/image_volumes.h"
#include "orchestration/services/core/storage/unknown_volumes.h"
#include "orchestration/services/records/volume_json.h"

namespace synod::services::volume_ops {
namespace {

bool is_replicated(const volumes::Catalog& catalog, const volumes::Volume& volume) {
  return catalog.replicated().contains({volume.name_space, volume.name});
}

}  // namespace

void SupersededCopies::hear(const core::ChangeVolumes& event) {
  const volumes::Catalog& catalog = core_.volumes();
  for (const volumes::Change& change : event.changes) {
    const auto* placed = std::get_if<volumes::Placed>(&change);
    const volumes::Volume* current =
        placed == nullptr ? nullptr : catalog.find(placed->volume.key());
    if (current == nullptr) {
      continue;
    }
    untold_.erase(current->key());
    const volumes::Volume* former = catalog.find({placed->from, current->name});
    if (former == nullptr || former->is_live() || is_replicated(catalog, *current)) {
      continue;
    }
    const Untold untold{app_volume_of(*current).path, current->node};
    for (auto& [key, earlier] : untold_) {
      if (key.name == current->name && earlier.successor.id == placed->from) {
        tell(key, earlier = untold);
      }
    }
    tell(former->key(), untold_[former->key()] = untold);
  }
}

// The successor's note says so. Only a restored catalog can be wrong about that.
bool SupersededCopies::is_outdated(const volumes::Key& key, const std::string& successor,
                                   const std::string& path) const {
  const volumes::Catalog& catalog = core_.volumes();
  if (!is_taken_for_current(catalog, key)) {
    return catalog.find(key) == nullptr || !catalog.find(key)->is_live();
  }
  const volumes::Volume* newer = catalog.find({successor, key.name});
  const bool is_forgotten =
      newer == nullptr
          ? !path.starts_with(named_directory)
          : (newer->users.empty() ||
             (newer->kind == volumes::Kind::anonymous && newer->is_live())) &&
                (newer->name_space.empty() || newer->name_space == catalog.find(key)->name_space);
  return was_cluster_restored_() && is_forgotten;
}

// A former node that never returns cannot be told, and its instances would be restored from a
// backup.
void SupersededCopies::read_notes(const Facts& facts) {
  const auto before = newer_;
  for (const AgentFacts& agent : facts.agents) {
    for (const auto& [path, note] : agent.directories) {
      volumes::Volume noted = volume_from_json(note).value_or({});
      noted.name = path;
      const volumes::Volume* own = core_.volumes().find({agent.id, path});
      if (was_cluster_restored_() && !agent.superseded.contains(path) &&
          (own == nullptr || own->is_live())) {
        for (const std::string& former : homes_of_users(core_, noted)) {
          newer_[{former, path}] = {agent.id, agent.name};
        }
      }
    }
    for (const auto& [path, formers] : agent.supersedes) {
      const std::string name =
          path.substr(path.starts_with(named_directory) ? named_directory.size() : 0);
      for (const std::string& former : formers) {
        if (!agent.superseded.contains(path) && is_outdated({former, name}, agent.id, path)) {
          untold_.try_emplace({former, name}, Untold{path, {agent.id, agent.name}, true});
          if (is_taken_for_current(core_.volumes(), {former, name})) {
            newer_[{former, name}] = {agent.id, agent.name};
          }
        }
      }
    }
  }
  const auto is_in_cluster = [&facts](const std::string& id) {
    return facts.find(id) != nullptr && facts.find(id)->state != "gone";
  };
  std::erase_if(newer_, [&](const auto& one) {
    return is_in_cluster(one.first.node) || !is_in_cluster(one.second.id);
  });
  if (newer_ != before) {
    submit_(core::ChangeVolumes{lane_.now(), {core::note_newer_copies(newer_)}});
  }
}

void SupersededCopies::repeat(const Facts& facts) {
  std::erase_if(untold_, [&](const auto& one) {
    return !is_outdated(one.first, one.second.successor.id, one.second.path);
  });
  lock_copies();
  for (const auto& [key, untold] : untold_) {
    if (facts.is_reachable(key.node)) {
      tell(key, untold);
    }
  }
}

void SupersededCopies::lock_copies() {
  std::set<volumes::Key> keys;
  for (const auto& [key, untold] : untold_) {
    if (is_taken_for_current(core_.volumes(), key)) {
      keys.insert(key);
    }
  }
  if (std::exchange(locked_, keys) != keys) {
    submit_(core::ChangeVolumes{lane_.now(), {volumes::Locked{"superseded copies", keys}}});
  }
}

void SupersededCopies::tell(const volumes::Key& key, const Untold& untold) {
  agents_.ask(key.node, "PUT",
              "?volume=" + http::percent_encode(untold.path) +
                  "&superseded_by=" + http::percent_encode(untold.successor.name),
              {}, [this, key](const Result<Bytes>& noted) {
                const auto found = untold_.find(key);
                if (found == untold_.end()) {
                  return;
                }
                if (noted || noted.error().code != ErrorCode::unreachable) {
                  on_told(key, untold_.extract(found).mapped());
                } else if (!std::exchange(found->second.is_noted, true)) {
                  write_note(found->second.successor.id, found->second.path);
                }
              });
}

// A task that has started on that copy meanwhile ends. Its successor fails with the advice.
void SupersededCopies::on_told(const volumes::Key& key, const Untold& untold) {
  if (untold.is_noted) {
    write_note(untold.successor.id, untold.path);
  }
  if (!locked_.contains(key)) {
    return;
  }
  std::vector<std::string> tasks;
  for (const auto& [task, ports] : core_.occupancy().tasks_on(key.node)) {
    const auto [entry, instance] = core_.look_up(task);
    if (instance != nullptr && std::ranges::contains(core::Core::ran(*entry, *instance).claims,
                                                     key.name, &volumes::Claim::name)) {
      tasks.emplace_back(task);
    }
  }
  for (const std::string& task : tasks) {
    submit_(core::EndTask{lane_.now(), 0, task});
  }
  lock_copies();
}

void SupersededCopies::write_note(const std::string& successor, const std::string& path) {
  std::string ids;
  for (const auto& [key, untold] : untold_) {
    if (untold.successor.id == successor && untold.path == path) {
      ids += (ids.empty() ? "" : ",") + key.node;
    }
  }
  agents_.ask(successor, "PUT",
              "?volume=" + http::percent_encode(path) + "&supersedes=" + http::percent_encode(ids),
              {}, [](const Result<Bytes>&) {});
}

bool is_taken_for_current(const volumes::Catalog& catalog, const volumes::Key& key) {
  const volumes::Volume* volume = catalog.find(key);
  return volume != nullptr && volume->state != volumes::State::creating &&
         (volume->is_live() || volume->state == volumes::State::lost) &&
         !is_replicated(catalog, *volume);
}

std::set<std::string> homes_of_users(const core::Core& core, const volumes::Volume& directory) {
  std::set<std::string> homes;
  for (const std::string& user : directory.users) {
    if (const auto entry = core.apps().find(volumes::app_of(user)); entry != core.apps().end()) {
      for (const auto& [index, instance] : entry->second.instances) {
        homes.insert(core::user_of(entry->second.app, index).name == user ? instance.home : "");
      }
    }
    for (const volumes::Volume* one : core.volumes().named(directory.name)) {
      const bool has_it = one->is_live() || one->state == volumes::State::lost;
      homes.insert(has_it && one->users.contains(user) ? one->node.id : "");
    }
  }
  homes.erase("");
  return homes;
}

void require_current_copies(const volumes::Catalog& catalog, core::Accept* accept) {
  for (core::AppLaunch& launch : accept->apps) {
    for (core::TaskLaunch& task : launch.tasks) {
      const auto require = [&](const std::string& name) {
        if (is_taken_for_current(catalog, {accept->agent_id, name})) {
          task.existing.push_back(containerizer::current_copy_mark + name);
        }
      };
      std::ranges::for_each(launch.app.claims, require, &volumes::Claim::name);
      std::ranges::for_each(catalog.anonymous_of(core::holder_of(launch.app, task.index).name),
                            require, &volumes::Volume::name);
    }
  }
}

}  // namespace synod::services::volume_ops
