// What the container of a Compose service has beyond those of other apps: the ports that its image
// exposes, a Docker socket, a writable layer that outlives restarts, and a command that waits for
// `synod compose run`.
//
// Purity  Functions of their arguments.
#pragma once

#include <string>

#include "orchestration/containerizer/plan.h"
#include "orchestration/mesos/volume_labels.h"

namespace synod::containerizer {

// For the script that connects it: the group of its interface, by which filters know it at once.
std::string link_group(const Request& request, const Container& container);

// Before its bundle is made.
void add_docker_socket(const Request& request, const mesos::VolumeLabels& labels,
                       const std::string& directory, Plan& plan);
// After that.
void add_service_files(const Options& options, const ImageFiles& image, const Bundle& bundle,
                       const mesos::VolumeLabels& labels, const std::string& directory, Plan& plan);

}  // namespace synod::containerizer
