// Host paths of a task without an image. Such a task sees the machine's files with the rights of
// its user anyway, so a symbolic link in its sandbox stands for the mount and grants nothing.
//
// Source   Mesos 1.11, docs/container-volume.md.
// Purity   Functions of their arguments.
#pragma once

#include <optional>
#include <string>

#include "orchestration/containerizer/plan.h"

namespace mesos::v1 {
class Volume;
}

namespace synod::containerizer {

bool is_host_link(const ::mesos::v1::Volume& volume);
// Why a link cannot stand for it: "without an image cannot be read-only: /srv/data".
std::optional<std::string> unsupported_host_link(const ::mesos::v1::Volume& volume);
Status add_host_links(const Options& options, const Request& request, Plan& plan);

}  // namespace synod::containerizer
