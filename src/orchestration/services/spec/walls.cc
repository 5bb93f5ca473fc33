#include "orchestration/services/spec/walls.h"

#include "orchestration/containerizer/container.h"
#include "orchestration/containerizer/walls.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/services/spec/container.h"
#include "orchestration/services/spec/pods.h"

namespace synod::services {

std::optional<std::string> why_beyond(const access::Walls& walls, const core::App& app) {
  if (is_pod(app)) {
    for (const PodContainer& container : pod_of(app).containers) {
      if (auto why = why_beyond(walls, container.app)) {
        return "the container " + container.name + ": " + *why;
      }
    }
    return std::nullopt;
  }
  if (app.container.empty()) {
    return containerizer::why_beyond(walls, app.user, nullptr);
  }
  ::mesos::v1::ContainerInfo info;
  fill_container(app.container, &info);
  const auto container = containerizer::container_from(info, "docker.io");
  // What no agent can give they say themselves.
  return container.ok() ? containerizer::why_beyond(walls, app.user, &*container) : std::nullopt;
}

}  // namespace synod::services
