// Host paths of a task without an image. Such a task sees the machine's files with the rights of
// its user anyway, so a symbolic link in its sandbox stands for the mount and grants nothing.
// The exception is the temporary directories, of which its namespace has its own.
//
// Source   Mesos 1.11, docs/container-volume.md.
// Purity   Functions of their arguments.
#pragma once

#include <optional>
#include <string>

#include "orchestration/containerizer/plan.h"
#include "platform/access/limits.h"

namespace mesos::v1 {
class ContainerInfo;
class Volume;
}  // namespace mesos::v1

namespace synod::containerizer {

bool is_host_link(const ::mesos::v1::Volume& volume);
// Why a link cannot stand for it: "without an image cannot be read-only: /srv/data".
std::optional<std::string> unsupported_host_link(const ::mesos::v1::Volume& volume);
Status add_host_links(const Options& options, const Request& request, Plan& plan);

// Why one of its links would not lead to the machine's files, and which limit helps.
std::optional<std::string> link_beyond(const access::Walls& walls,
                                       const ::mesos::v1::ContainerInfo& container);

// Tells the executor what the task does not see: other users' processes, and the machine's
// temporary directories. JSON: "user", "work_dir", "directories", and the "host_paths" that stay.
inline constexpr char private_view_variable[] = "SYNOD_PRIVATE_VIEW";
Status add_private_view(const Options& options, const Request& request, Plan& plan);

}  // namespace synod::containerizer
