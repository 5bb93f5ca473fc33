#include "orchestration/services/spec/walls.h"

#include <algorithm>

#include "orchestration/containerizer/container.h"
#include "orchestration/containerizer/host_links.h"
#include "orchestration/containerizer/walls.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/services/spec/container.h"
#include "orchestration/services/spec/pods.h"

namespace synod::services {

namespace {

std::optional<std::string> placement_beyond(const access::Walls& walls, const core::App& app) {
  const std::string top = access::top_of(walls.place);
  const auto beyond = [&top](const std::string& what, const std::string& setting) {
    return "tasks of " + top + " may not " + what +
           "; an owner of / can allow it: synod acl limit " + top + " " + setting;
  };
  for (const core::Port& port : app.ports) {
    const std::uint32_t number = app.bridged && port.outside != 0 ? port.outside : port.number;
    if (port.published && !access::may_publish(walls, number)) {
      return beyond("publish port " + std::to_string(number), "ports+=" + std::to_string(number));
    }
  }
  const std::string role = core::reserved_role(app);
  if (!role.empty() && "/" + role != top && !std::ranges::contains(walls.roles, role)) {
    return beyond("use the role " + role, "roles+=" + role);
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> why_beyond(const access::Walls& walls, const core::App& app) {
  if (auto why = placement_beyond(walls, app)) {
    return why;
  }
  if (is_pod(app)) {
    for (const PodContainer& container : pod_of(app).containers) {
      if (auto why = why_beyond(walls, container.app)) {
        return "the container " + container.name + ": " + *why;
      }
    }
    return std::nullopt;
  }
  ::mesos::v1::ContainerInfo info;
  if (app.container.empty()) {
    if (!app.plain_container.empty()) {
      fill_plain_container(app.plain_container, &info);
    }
    const auto why = containerizer::why_beyond(walls, app.user, nullptr);
    return why ? why : containerizer::link_beyond(walls, info);
  }
  fill_container(app.container, &info);
  const auto container = containerizer::container_from(info, "docker.io");
  // What no agent can give they say themselves.
  return container ? containerizer::why_beyond(walls, app.user, &*container) : std::nullopt;
}

std::optional<std::string> why_user_changes(const access::Walls& walls, const core::App& app) {
  if (walls.root || app.container.empty() || app.user == walls.user) {
    return std::nullopt;
  }
  ::mesos::v1::ContainerInfo info;
  fill_container(app.container, &info);
  const auto container = containerizer::container_from(info, "docker.io");
  if (!container || !container->is_docker || container->user == walls.user) {
    return std::nullopt;
  }
  const std::string top = access::top_of(walls.place);
  const std::string or_trust = ", or make " + top +
                               " as trusted as root on every agent: synod acl limit " + top +
                               " root=yes";
  // The source of a persistent volume is relative, like the name of a named one.
  if (std::ranges::any_of(container->mounts, [](const containerizer::Mount& mount) {
        return !mount.image && !mount.source.starts_with('/');
      })) {
    return "it loses access to its volumes unless you chown -R them to " + walls.user + or_trust;
  }
  // Root in a user namespace cannot write the host's files either.
  for (const containerizer::Mount& mount : container->mounts) {
    if (!mount.image && !mount.read_only) {
      return "its image will run as an unprivileged user: let that user write to " + mount.source +
             or_trust;
    }
  }
  if (walls.userns) {
    return std::nullopt;
  }
  return "its image will run as the user " + walls.user + "; if it needs root: synod acl limit " +
         top + " userns=yes";
}

}  // namespace synod::services
