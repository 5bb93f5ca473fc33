#include "orchestration/containerizer/walls.h"

#include <algorithm>

#include "orchestration/containerizer/bundle.h"
#include "orchestration/containerizer/confinement.h"
#include "platform/base/text/time_zone_files.h"

namespace synod::containerizer {
namespace {

using access::Walls;

// Who owns the folder above can set it.
std::string beyond_walls(const Walls& walls, const std::string& what, const std::string& setting) {
  const std::string top = access::top_of(walls.place);
  const bool gives_root = setting == "root=yes" || setting == "privileged=yes";
  return "tasks of " + top + " " + what + "; an owner of / can allow it" +
         (gives_root ? ", which makes " + top + " as trusted as root on every agent" : "") +
         ": synod acl limit " + top + " " + setting;
}

// Of its passwd nobody here knows anything: a name may be anybody there.
bool is_same_user(const Walls& walls, const std::string& user) {
  return !walls.user.empty() && (user == walls.user || user == walls.user + ":" + walls.user);
}

std::optional<std::string> user_beyond(const Walls& walls, const std::string& user,
                                       bool userns_helps) {
  if (user.empty() || walls.root || is_same_user(walls, user)) {
    return std::nullopt;
  }
  const std::string own = walls.user.empty() ? "a user of their own" : "the user " + walls.user;
  // run_as takes only a name.
  const bool needs_root = access::is_root(user) || user.contains(':') ||
                          user.find_first_not_of("0123456789") == std::string::npos;
  return beyond_walls(walls, "run as " + own + ", not as " + user,
                      userns_helps ? "userns=yes"
                      : needs_root ? "root=yes"
                                   : "run_as=" + user);
}

std::optional<std::string> mount_beyond(const Walls& walls, const Mount& mount) {
  if (!is_of_host(mount) || (mount.read_only && text::is_time_zone_file(mount.source)) ||
      access::covers(walls.host_paths, mount.source, mount.read_only)) {
    return std::nullopt;
  }
  return beyond_walls(walls,
                      "may not mount " + mount.source + " of the machine" +
                          (mount.read_only ? "" : " to write there"),
                      "host_paths+=" + mount.source + (mount.read_only ? ":ro" : ""));
}

std::optional<std::string> share_beyond(const Walls& walls, const Share& share) {
  if (access::covers(walls.host_paths, share.host_path(), share.read_only)) {
    return std::nullopt;
  }
  return beyond_walls(walls, "may not mount " + share.path + " of the server " + share.server,
                      "host_paths+=" + share.host_path() + (share.read_only ? ":ro" : ""));
}

// Knowing a digest gives no access, and no limit does.
std::optional<std::string> object_beyond(const Walls& walls, const content::Reference& object) {
  return object.name_space == content::namespace_of(walls.place)
             ? std::nullopt
             : std::optional(object.text() + " belongs to another namespace than " +
                             access::top_of(walls.place));
}

// The agent reads it with its own rights.
std::optional<std::string> image_beyond(const Walls& walls, const ImageReference& image) {
  if (const auto object = content::parse_reference(image.name)) {
    return object_beyond(walls, *object);
  }
  return image.file.empty() || access::covers(walls.host_paths, image.file, true)
             ? std::nullopt
             : std::optional(beyond_walls(walls,
                                          "may not use the image " + image.file + " of the machine",
                                          "host_paths+=" + image.file + ":ro"));
}

std::optional<std::string> capability_beyond(const Walls& walls, const std::string& name) {
  return is_usual_capability(name) || std::ranges::contains(walls.capabilities, name)
             ? std::nullopt
             : std::optional(beyond_walls(walls, "may not add the capability " + name,
                                          "capabilities+=" + name));
}

// What leads out of a container for whoever is root in it, or opens the machine's devices.
std::optional<std::string> privilege_beyond(const Walls& walls, const Container& container) {
  const char* what = container.privileged           ? "may not be privileged"
                     : !container.devices.empty()   ? "may not open devices of the machine"
                     : container.shows_system_paths ? "may not see all of /proc and /sys"
                                                    : nullptr;
  return what == nullptr || walls.privileged
             ? std::nullopt
             : std::optional(beyond_walls(walls, what, "privileged=yes"));
}

// What takes back a restriction of task hardening.
std::optional<std::string> hardening_beyond(const Walls& walls, const Container& container) {
  if (walls.privileged) {
    return std::nullopt;
  }
  if (container.seccomp == Container::Seccomp::off) {
    return beyond_walls(walls, "may not run without the seccomp profile", "privileged=yes");
  }
  if (!container.seccomp_profile.empty()) {
    return beyond_walls(walls, "may not replace the seccomp profile", "privileged=yes");
  }
  if (container.share_pid) {
    return beyond_walls(walls, "may not see the processes of the machine", "privileged=yes");
  }
  if (container.share_ipc) {
    return beyond_walls(walls, "may not use the shared memory of the machine", "privileged=yes");
  }
  // The runtime sets limits as root, and these two would let it starve other tasks.
  for (const ProcessLimit& limit : container.limits) {
    if ((limit.type == "RLIMIT_RTPRIO" || limit.type == "RLIMIT_NICE") && limit.hard > 0 &&
        capability_beyond(walls, "SYS_NICE")) {
      return beyond_walls(walls, "may not raise " + limit.type, "capabilities+=SYS_NICE");
    }
  }
  return std::nullopt;
}

// Some images keep their files writable for the group 0. It opens nothing else to a container that
// sees no files of the machine.
std::optional<std::string> group_beyond(const Walls& walls, const Container& container,
                                        bool userns_helps) {
  const bool sees_host = container.share_ipc || container.share_pid || !container.devices.empty() ||
                         !container.shares.empty() ||
                         std::any_of(container.mounts.begin(), container.mounts.end(), is_of_host);
  for (const std::string& group : container.groups) {
    if (!walls.root && (group != "0" || sees_host)) {
      return beyond_walls(walls, "may not join the group " + group,
                          userns_helps ? "userns=yes" : "root=yes");
    }
  }
  return std::nullopt;
}

std::optional<std::string> port_beyond(const Walls& walls, const PortMapping& port) {
  if (!port.is_published || access::may_publish(walls, port.host)) {
    return std::nullopt;
  }
  return beyond_walls(walls, "may not publish port " + std::to_string(port.host),
                      "ports+=" + std::to_string(port.host));
}

// What it shares with the host belongs to the host's user namespace. Naming the team's own user
// opts out.
bool fits_userns(const Walls& walls, const std::string& user, const Container& container) {
  return !walls.root && !container.privileged && container.devices.empty() &&
         !container.share_pid && !container.share_ipc &&
         std::ranges::none_of(container.mounts,
                              [](const Mount& m) { return m.image.has_value(); }) &&
         !is_same_user(walls, container.user.empty() ? user : container.user);
}

// Without a user namespace.
std::optional<std::string> identity_beyond(const Walls& walls, const std::string& user,
                                           const Container& container) {
  const bool fits = fits_userns(walls, user, container);
  auto why = user_beyond(walls, user, fits);
  why = why ? why : user_beyond(walls, container.user, fits);
  return why ? why : group_beyond(walls, container, fits);
}

}  // namespace

Container::Userns userns_within(const Walls& walls, const std::string& user,
                                const Container& container) {
  if (!walls.userns || !fits_userns(walls, user, container)) {
    return Container::Userns::none;
  }
  return identity_beyond(walls, user, container) ? Container::Userns::required
                                                 : Container::Userns::preferred;
}

std::optional<std::string> why_beyond(const Walls& walls, const std::string& user,
                                      const Container* container) {
  if (container == nullptr) {
    return user_beyond(walls, user, false);
  }
  auto why = userns_within(walls, user, *container) == Container::Userns::none
                 ? identity_beyond(walls, user, *container)
                 : std::nullopt;
  why = why ? why : privilege_beyond(walls, *container);
  why = why ? why : hardening_beyond(walls, *container);
  why = why ? why : image_beyond(walls, container->image);
  for (const ContentNeed& need : container->objects) {
    why = why ? why : object_beyond(walls, need.object);
  }
  for (const PortMapping& port : container->ports) {
    why = why ? why : port_beyond(walls, port);
  }
  for (const Mount& mount : container->mounts) {
    why = why ? why : mount_beyond(walls, mount);
    why = why || !mount.image ? why : image_beyond(walls, mount.image->image);
  }
  for (const Share& share : container->shares) {
    why = why ? why : share_beyond(walls, share);
  }
  const std::vector<std::string> all = container->capabilities.value_or(std::vector<std::string>());
  for (const auto* names : {&container->capabilities_added, &all}) {
    for (const std::string& name : *names) {
      why = why || walls.privileged ? why : capability_beyond(walls, name);
    }
  }
  return why;
}

std::string user_within(const Walls& walls, const std::string& user, const Container* container) {
  if (container != nullptr && container->userns != Container::Userns::none) {
    return walls.user;  // `user` is one of the image
  }
  const bool image_says = walls.root && container != nullptr && container->is_docker;
  return !user.empty() || image_says ? user : walls.user;
}

}  // namespace synod::containerizer
