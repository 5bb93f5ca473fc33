#include "orchestration/containerizer/ignored_fields.h"

#include "orchestration/containerizer/plan.h"
#include "orchestration/mesos/v1.h"

namespace synod::containerizer {

namespace {

namespace v1 = ::mesos::v1;
using Field = std::optional<std::string>;

// Each type of container reads only its own part.
Field of_the_other_type(const v1::ContainerInfo& container) {
  if (container.type() == v1::ContainerInfo::DOCKER) {
    // DockerInfo has no field for a registry's login.
    const auto& image = container.mesos().image().docker();
    const bool is_login = image.config().type() == v1::Secret::REFERENCE &&
                          image.name() == container.docker().image();
    return container.mesos().has_image() && !is_login
               ? Field("mesos.image in a container of type DOCKER")
               : std::nullopt;
  }
  const v1::ContainerInfo::DockerInfo& docker = container.docker();
  const bool says_more = docker.network() != v1::ContainerInfo::DockerInfo::HOST ||
                         docker.parameters_size() > 0 || docker.port_mappings_size() > 0 ||
                         docker.privileged();
  return says_more || (!docker.image().empty() && !has_image(container))
             ? Field("'docker' in a container of type MESOS")
             : std::nullopt;
}

// `has_network`: a default executor, whose network the plan reads.
Field needing_an_image(const v1::ContainerInfo& container, bool has_network) {
  for (const v1::Volume& volume : container.volumes()) {
    if (!is_secret(volume) && volume.mode() == v1::Volume::RO) {
      return "a read-only volume (" + volume.container_path() + ") without an image";
    }
  }
  if (has_network) {
    return std::nullopt;
  }
  for (const v1::NetworkInfo& network : container.network_infos()) {
    if (network.groups_size() > 0 || network.labels().labels_size() > 0) {
      return "a network with groups or labels";
    }
    for (const auto& address : network.ip_addresses()) {
      if (address.has_ip_address()) {
        return "a network with an address of the framework's choice";
      }
    }
  }
  return container.hostname().empty() ? std::nullopt : Field("a hostname without an image");
}

Field of_container(const v1::ContainerInfo& container, bool has_network) {
  const Field field = container.has_type() ? of_the_other_type(container) : std::nullopt;
  return field || has_image(container) ? field : needing_an_image(container, has_network);
}

}  // namespace

std::optional<std::string> ignored_field(const Request& request) {
  const bool is_command = request.kind == RunKind::command && !request.tasks.empty();
  const v1::ContainerInfo& container =
      is_command ? request.tasks.front().container() : request.executor.container();
  Field field = of_container(container, false);
  if (!field && !request.key.parent.empty()) {
    field = of_container(request.executor.container(), true);
  }
  return field;
}

}  // namespace synod::containerizer
