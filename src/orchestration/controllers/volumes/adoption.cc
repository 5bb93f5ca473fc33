#include "orchestration/controllers/volumes/adoption.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "orchestration/containerizer/volume_seeds.h"
#include "orchestration/services/core/names.h"
#include "platform/access/limits.h"
#include "platform/access/rights.h"

namespace synod::services::volume_ops {
namespace {

// The app that had this persistent volume: "shop_db.1.5f3a-7.data"; empty if it is deleted.
std::string app_of_reserved(const core::Core& core, const std::string& name) {
  for (std::size_t dot = name.find('.'); dot != std::string::npos; dot = name.find('.', dot + 1)) {
    const auto entry = core.apps().find(core::from_word(name.substr(0, dot)));
    const std::string instance = name.substr(0, name.find('.', dot + 1));
    if (entry != core.apps().end() && is_stateful(entry->second) &&
        instance.find_first_not_of("0123456789", dot + 1) == std::string::npos &&
        std::ranges::any_of(entry->second.app.volumes, [&](const core::Volume& one) {
          return containerizer::matches_seed(
              name, instance + std::string(containerizer::seed_mark) + one.path);
        })) {
      return entry->first;
    }
  }
  return "";
}

// "shop_db.1.anonymous.data-5f3a1c22"; after `up -V`, "shop_db.1-r1766738400000.anonymous...".
bool is_anonymous_name(const std::string& name, const std::string& app, std::uint32_t instance) {
  const std::string own = core::as_word(app) + "." + std::to_string(instance);
  const std::size_t mark = name.find(".anonymous.", own.size());
  return mark != std::string::npos && name.starts_with(mark == own.size() ? own : own + "-r") &&
         !name.contains(containerizer::set_aside_mark);
}

}  // namespace

std::optional<AppVolume> adopted_anonymous(const std::string& name, const Mounter& mounter) {
  if (!is_anonymous_name(name, mounter.app, mounter.instance) || name.contains('/')) {
    return std::nullopt;
  }
  return app_volume_of({.kind = volumes::Kind::anonymous, .name = name, .users = {mounter.name()}});
}

void adopt_anonymous_parts(Records& records) {
  for (auto& [id, operation] : records.operations) {
    for (Part& part : operation.parts) {
      if (part.kind == "named" && is_anonymous_name(part.name, operation.app, part.instance)) {
        part.kind = "anonymous";
        part.mounted_by = operation.app + "." + std::to_string(part.instance);
      }
    }
  }
}

bool is_volume_at(const StoredVolume& stored, const std::string& path,
                  const std::string& reservation) {
  return (stored.path == path || containerizer::matches_seed(stored.path, path)) &&
         (stored.reservation.empty() || reservation.empty() || stored.reservation == reservation);
}

bool is_named(const StoredVolume& stored) { return stored.path.starts_with(named_directory); }

Origin origin_of(const core::Core& core, const StoredVolume& stored) {
  Origin origin;
  origin.name = stored.path.substr(stored.path.rfind('/') + 1);
  origin.former_name = origin.name.substr(0, origin.name.rfind(containerizer::set_aside_mark));
  if (stored.path.starts_with(containerizer::app_volumes_directory)) {
    origin.app = app_of_reserved(core, origin.former_name);
  }
  return origin;
}

volumes::Volume adopted(const StoredVolume& stored) {
  volumes::Volume volume{.name = stored.path.substr(named_directory.size()),
                         .name_space = stored.name_space,
                         .state = volumes::State::current};
  if (volume.name.contains(containerizer::set_aside_mark)) {
    volume.state = volumes::State::set_aside;
  }
  if (!stored.owner.starts_with('/')) {
    return volume;
  }
  const std::size_t colon = stored.owner.find(':');
  const std::string group = stored.owner.substr(0, colon).substr(1);
  if (!group.empty()) {
    volume.owner = {volumes::Owner::Kind::project, group};
  }
  const std::string app = (group.empty() ? "" : group + "/") + stored.owner.substr(colon + 1);
  if (volume.name_space.empty()) {
    volume.name_space = group.empty() ? "/" : volumes::namespace_of("/" + group + "/");
  }
  if (colon != std::string::npos && volume.name.size() > app.size()) {
    const auto instance =
        static_cast<std::uint32_t>(std::strtoul(&volume.name[app.size() + 1], nullptr, 10));
    if (is_anonymous_name(volume.name, app, instance)) {
      volume.kind = volumes::Kind::anonymous;
      volume.users = {app + "." + std::to_string(instance)};
    }
  }
  return volume;
}

std::vector<volumes::Change> take_project_volumes(Records& records) {
  std::vector<volumes::Change> changes;
  for (const auto& [key, volume] : std::exchange(records.project_volumes, {})) {
    changes.emplace_back(volumes::Expected{
        {.name = key.second,
         .name_space = access::top_of(key.first),
         .owner = {volumes::Owner::Kind::project, access::place_of_app(key.first).substr(1)},
         .node = {volume.agent_id, volume.agent_id}}});
  }
  return changes;
}

}  // namespace synod::services::volume_ops
