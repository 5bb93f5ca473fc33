#include "orchestration/controllers/volumes/manifest.h"

#include <algorithm>

#include "orchestration/controllers/volumes/adoption.h"
#include "orchestration/controllers/volumes/other_writers.h"
#include "orchestration/controllers/volumes/sites.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/replaced_volumes.h"
#include "orchestration/services/records/volume_json.h"

namespace synod::services::volume_ops {
namespace {

const json::Value* saved_with(const std::vector<const json::Value*>& saved, const char* field,
                              const std::string& value) {
  const auto found = std::ranges::find_if(
      saved, [&](const json::Value* one) { return (*one)[field].as_string() == value; });
  return found == saved.end() || value.empty() ? nullptr : *found;
}

// Of an anonymous volume: the part of its name that stands for its path in the container.
std::string_view path_in_name(std::string_view name) {
  return name.substr(std::min(name.find(".anonymous."), name.size()));
}

// A backup from before a named volume took over an image's VOLUME has the data in that one.
const json::Value* saved_predecessor(const Situation& situation, std::uint32_t number,
                                     const AppVolume& volume) {
  const auto entry = situation.core.apps().find(volumes::app_of(volume.mounted_by));
  if (!volume.is(volumes::Kind::named) || entry == situation.core.apps().end()) {
    return nullptr;
  }
  const std::vector<volumes::Claim>& claims = entry->second.app.claims;
  const auto claim = std::ranges::find(claims, volume.name, &volumes::Claim::name);
  const auto is_predecessor = [&](const json::Value& one) {
    const std::string_view name = one["name"].as_string();
    return claim != claims.end() &&
           name.starts_with(core::as_word(volume.mounted_by) + ".anonymous.") &&
           std::ranges::any_of(claim->targets, [name](const std::string& target) {
             return core::is_volume_at(name, target);
           });
  };
  for (const json::Value& saved : situation.request.manifest["instances"].items()) {
    const json::Value::Array& all = saved["volumes"].items();
    if (const auto found = std::ranges::find_if(all, is_predecessor);
        found != all.end() &&
        (situation.target.app.empty() || restored_as(situation.request, saved) == number)) {
      return &*found;
    }
  }
  return nullptr;
}

}  // namespace

const json::Value* saved_volume(const Situation& situation, std::uint32_t number,
                                const VolumeSet& set, const AppVolume& volume) {
  std::vector<const json::Value*> of_name;
  std::vector<const json::Value*> of_kind;
  const json::Value* of_set = nullptr;
  for (const json::Value& saved : situation.request.manifest["instances"].items()) {
    const bool is_own = restored_as(situation.request, saved) == number;
    for (const json::Value& one : saved["volumes"].items()) {
      // The persistent volumes of several instances may have one name.
      if (one["kind"].as_string() != volume_kind_name(volume.kind) ||
          (one["mounted_by"].is_string() && one["mounted_by"].as_string() != volume.mounted_by) ||
          (!is_own && !situation.target.app.empty())) {
        continue;
      }
      of_kind.push_back(&one);
      if (one["name"].as_string() == volume.name) {
        of_name.push_back(&one);
        of_set = is_own && of_set == nullptr ? &one : of_set;
      }
    }
  }
  // The numbers of a project's sets change when its services move, or nodes come and go.
  if (of_name.size() > 1 && situation.target.app.empty()) {
    const bool stays_on_node =
        volume.mounted_by.ends_with(".0") || is_only_of_global(situation, set.agent_id, volume);
    const json::Value* of_agent = saved_with(of_name, "agent_id", set.agent_id);
    const json::Value* of_writer = volume.mounted_by.ends_with(".0")
                                       ? nullptr
                                       : saved_with(of_name, "writer", volume.mounted_by);
    if (of_agent != nullptr && (stays_on_node || of_writer == nullptr)) {
      return of_agent;
    }
    if (of_writer != nullptr || (stays_on_node && (*of_name.front())["writer"].is_string())) {
      return of_writer;
    }
  }
  if (of_set != nullptr || of_name.size() == 1) {
    return of_set != nullptr ? of_set : of_name.front();
  }
  if (const json::Value* former = saved_predecessor(situation, number, volume)) {
    return former;
  }
  // The backup may be of another instance or app, but gives none the data of a companion.
  for (const json::Value* one : of_kind) {
    const std::string_view name = (*one)["name"].as_string();
    if (volume.is(volumes::Kind::anonymous) && path_in_name(name) == path_in_name(volume.name) &&
        volume.mounted_by == situation.target.name_of(number) &&
        !std::ranges::contains(set.volumes, name, &AppVolume::name)) {
      return one;
    }
  }
  // The only one of its kind may have had another name, unless the backup is of a part of a
  // project.
  const bool is_only = std::ranges::count(set.volumes, volume.kind, &AppVolume::kind) == 1 &&
                       (!situation.target.app.empty() || situation.target.sets.size() == 1);
  return is_only && of_kind.size() == 1 && !volume.is(volumes::Kind::directory) ? of_kind.front()
                                                                                : nullptr;
}

void add_saved_anonymous(const Situation& situation, std::uint32_t number, VolumeSet* set) {
  const Target& target = situation.target;
  for (const Mounter& mounter : situation.mounters) {
    const bool is_member =
        target.app.empty()
            ? mounter.agent_id == set->agent_id && core::group_of(mounter.app) == target.name
            : mounter.name() == target.name_of(number) ||
                  situation.request.with_instances.contains(mounter.name());
    for (const json::Value& saved :
         is_member ? situation.request.manifest["instances"].items() : json::Value::Array()) {
      for (const json::Value& one : saved["volumes"].items()) {
        const auto own = adopted_anonymous(std::string(one["name"].as_string()), mounter);
        if (own && !std::ranges::contains(set->volumes, own->name, &AppVolume::name)) {
          set->volumes.push_back(*own);
        }
      }
    }
  }
}

}  // namespace synod::services::volume_ops
