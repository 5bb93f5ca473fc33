#include "orchestration/containerizer/host_links.h"

#include "orchestration/containerizer/kept_volumes.h"
#include "orchestration/mesos/v1.h"

namespace synod::containerizer {

bool is_host_link(const ::mesos::v1::Volume& volume) {
  return volume.has_host_path() && !volume.has_source() && !volume.has_image();
}

std::optional<std::string> unsupported_host_link(const ::mesos::v1::Volume& volume) {
  if (!volume.host_path().starts_with('/')) {
    return "without an image need an absolute host path, not " + volume.host_path();
  }
  if (volume.mode() == ::mesos::v1::Volume::RO) {
    return "without an image cannot be read-only: " + volume.host_path();
  }
  if (!check_plain(volume.container_path())) {
    return "without an image need a single, unused name in the sandbox as their path, not " +
           volume.container_path();
  }
  return std::nullopt;
}

Status add_host_links(const Options& /*options*/, const Request& request, Plan& plan) {
  const bool is_command = request.kind == RunKind::command && !request.tasks.empty();
  const ::mesos::v1::ContainerInfo& container =
      is_command ? request.tasks.front().container() : request.executor.container();
  for (const ::mesos::v1::Volume& volume : container.volumes()) {
    if (!plan.container && is_host_link(volume)) {
      plan.links.push_back({volume.host_path(), plan.sandbox + "/" + volume.container_path()});
    }
  }
  return {};
}

}  // namespace synod::containerizer
