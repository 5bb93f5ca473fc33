#include "orchestration/services/spec/walls.h"

#include <algorithm>

#include "orchestration/containerizer/container.h"
#include "orchestration/containerizer/host_links.h"
#include "orchestration/containerizer/walls.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/services/spec/container.h"
#include "orchestration/services/spec/pods.h"
#include "platform/access/owned_paths.h"
#include "platform/base/text/data_paths.h"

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
  if (!walls.userns) {
    return "its image will run as the user " + walls.user +
           "; to keep its own users and volumes: synod acl limit " + top + " userns=yes";
  }
  if (containerizer::userns_within(walls, app.user, *container) ==
      containerizer::Container::Userns::none) {
    return "it can have no user namespace, so its image will run as the user " + walls.user +
           ", who needs access to its volumes";
  }
  // Its volumes are handed over. Root in a user namespace cannot write the host's files.
  const std::vector<std::string> owned = access::owned_paths(walls.host_paths);
  for (const containerizer::Mount& mount : container->mounts) {
    if (!mount.image && !mount.read_only && text::may_hold_data(mount.source) &&
        !access::covers(owned, mount.source, false)) {
      return "its image will not write root's files in " + mount.source +
             "; if nothing else uses them: synod acl limit " + top +
             " host_paths+=" + mount.source + ":own";
    }
  }
  return std::nullopt;
}

}  // namespace synod::services
