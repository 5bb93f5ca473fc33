// The files that a task is given before it starts: its configuration, its secrets, and volumes that
// end with it.
//
// Root writes only numbered files in directories of its own. They get to the paths that the task
// chose by the OCI runtime's mounts or, without an image, by a script that runs as the task's user.
// Whatever holds a secret stays in memory.
//
// Source  docs/task-files.md; docs.docker.com, volumes: "anonymous volumes".
// Purity  Functions of their arguments.
#pragma once

#include <string>

#include "orchestration/containerizer/plan.h"
#include "orchestration/mesos/volume_labels.h"
#include "platform/json/value.h"

namespace synod::containerizer {

// The script that a task without an image runs first, in its executor's environment.
inline constexpr char files_script_variable[] = "SYNOD_FILES_SCRIPT";

// Precondition: no image, and the secrets of its files are in the plan.
Status add_plain_files(const Options& options, const Request& request, Plan& plan);

// The same with an image. Owners are left to own_container_files, once the user is known.
Status add_container_files(const Options& options, const Request& request,
                           const std::string& bundle, Plan& plan);
Status own_container_files(const ImageFiles& image, const User& user, Container& container);

// Those that the task asks for, and those of the image's VOLUME. `config`: the member "config" of
// the image's configuration.
Status add_anonymous_volumes(const Options& options, const json::Value& config,
                             const mesos::VolumeLabels& labels, const std::string& bundle,
                             Plan& plan);

// "1000:1000", for chown(1) outside of the container.
std::string owner_on_host(const Container& container, const User& user);

}  // namespace synod::containerizer
