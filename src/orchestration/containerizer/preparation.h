// What root does for a container right before its runtime makes it, where its files are mounted
// already: a text for the shell, read in the container's directory.
//
// Source  docs.docker.com: docker run, "init", "device"; volumes, "populate a volume".
// Purity  Same container, same text.
#pragma once

#include <string>

#include "orchestration/containerizer/container.h"
#include "orchestration/mesos/volume_labels.h"

namespace synod::containerizer {

struct PreparationPlace {
  std::string container_id;
  std::string work_dir;
  std::string sandbox;
  std::string program;  // this binary: `PROGRAM bind`
  mesos::VolumeLabels volumes = {};
};

// Fails the start with the message $1.
inline constexpr char refuse_script[] = R"sh(
refuse() {
  why=$(printf %s "$1" | tr -d '"\\' | tr '\n' ' ')
  printf '{"level":"error","msg":"%s"}\n' "$why" >>runtime.log
  exit 1
}
)sh";

// A command that says why it failed.
inline constexpr char must_script[] = R"sh(
must() {
  why=$("$@" 2>&1) || refuse "$why"
}
)sh";

// Empty: nothing is to be done.
std::string preparation(const Container& container, const PreparationPlace& place);

// In the container's directory, for root alone: its files and anonymous volumes may belong to any
// user of the machine.
inline constexpr char private_directory[] = "/private";

inline constexpr char docker_socket_file[] = "/docker.sock";  // in it

// Where the first process of a container waits that is not the task's: a namespace, by its file.
inline constexpr char init_file[] = "/init";

// What stands in config.json for a device's type and numbers, which only its machine knows.
std::string device_mark(const std::string& container_id, std::size_t device, const char* what);

}  // namespace synod::containerizer
