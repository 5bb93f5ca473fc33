// What the container of a Compose service has beyond those of other apps: the ports that its image
// exposes, a Docker socket, a writable layer that outlives restarts, the network of another
// service, and a command that waits for `synod compose run`.
//
// Purity  Functions of their arguments.
#pragma once

#include <string>

#include "orchestration/containerizer/plan.h"
#include "orchestration/mesos/volume_labels.h"

namespace synod::containerizer {

// For the script that connects it: the group of its interface, by which filters know it at once.
std::string link_group(const Options& options, const Request& request, const Container& container);

// Among its labels: the name of the app in its group whose network it shares.
inline constexpr char network_owner_label[] = "synod.network";
Status add_service_network(const Options& options, const Request& request, Plan& plan);
// Lines of its preparation, which give it the name files of that app's container.
std::string shared_name_files(const Plan& plan);

// Before its bundle is made.
void add_docker_socket(const Request& request, const mesos::VolumeLabels& labels,
                       const std::string& directory, Plan& plan);
// By this file, other services find its network.
void add_service_name(const Request& request, const mesos::VolumeLabels& labels,
                      const std::string& directory, Plan& plan);
// After that.
void add_service_files(const Options& options, const ImageFiles& image, const Bundle& bundle,
                       const mesos::VolumeLabels& labels, const std::string& directory, Plan& plan);

// The directory of its writable layer.
std::string kept_layer(const Options& options, const std::string& name_space,
                       const std::string& instance);

// Data that the scheduler expects here is not created anew. Returns lines of its preparation.
std::string require_data(const Options& options, const Request& request, Container& container);

}  // namespace synod::containerizer
