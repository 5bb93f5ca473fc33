#include "orchestration/controllers/volumes/adoption.h"

#include <cstdlib>
#include <utility>

#include "orchestration/containerizer/volume_seeds.h"
#include "platform/access/limits.h"
#include "platform/access/rights.h"

namespace synod::services::volume_ops {

volumes::Volume adopted(const StoredVolume& stored) {
  volumes::Volume volume{.name = stored.path.substr(named_directory.size()),
                         .name_space = stored.name_space,
                         .state = volumes::State::current};
  if (volume.name.find(containerizer::set_aside_mark) != std::string::npos) {
    volume.state = volumes::State::set_aside;
  }
  if (!stored.owner.starts_with('/')) {
    return volume;
  }
  const std::size_t colon = stored.owner.find(':');
  const std::string group = stored.owner.substr(0, colon).substr(1);
  volume.owner = {volumes::Owner::Kind::project, group};
  if (volume.name_space.empty()) {
    volume.name_space = volumes::namespace_of("/" + group + "/");
  }
  const std::string app = group + "/" + stored.owner.substr(colon + 1);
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
