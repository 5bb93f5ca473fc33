// Which bind mounts of a Compose service count as its data.
//
// Source  docs/decisions/volumes.md.
#pragma once

#include <algorithm>
#include <string_view>

namespace synod::text {

// "true" on a service: its host paths are the same on all nodes. "disposable": any may be empty.
inline constexpr char shared_paths_label[] = "storage.shared";
inline constexpr char disposable_paths[] = "disposable";
inline bool may_leave_paths(std::string_view label) {
  return label == "true" || label == disposable_paths;
}

// "disposable" on an app: what its tasks write to their image's VOLUME ends with them.
inline constexpr char image_volumes_label[] = "storage.image_volumes";

// On a task: once for each named volume or host path that its agent must not create.
inline constexpr char existing_data_label[] = "synod.volumes.existing";

// False for the parts of any machine that Compose files often mount without `:ro`.
inline bool may_hold_data(std::string_view path) {
  constexpr std::string_view of_system[] = {"/dev",           "/proc",        "/sys",
                                            "/run",           "/var/run",     "/lib/modules",
                                            "/etc/localtime", "/etc/timezone"};
  return path.starts_with('/') && std::ranges::none_of(of_system, [path](std::string_view top) {
           return path.starts_with(top) && (path.size() == top.size() || path[top.size()] == '/');
         });
}

}  // namespace synod::text
