// What docker's options say of files: volumes, devices, files in memory.
//
// Source  docs.docker.com: docker run, "volume", "mount", "tmpfs", "device"; bind mounts, volumes.
#pragma once

#include <string>

#include "platform/base/result.h"

namespace synod::containerizer {

struct Container;

// "/HOST:/CONTAINER[:MODE]", "NAME:/CONTAINER[:MODE]"; of the modes ro, rw and nocopy do something
// here. z and Z label files for SELinux, whose profiles our containers run without.
Status read_volume(const std::string& value, Container& container);
// "type=bind,source=/HOST,target=/CONTAINER,readonly", also of type volume and tmpfs.
Status read_mount(const std::string& value, Container& container);
// "/CONTAINER[:size=64m,mode=1777]"
Status read_memory_mount(const std::string& value, Container& container);
// "/dev/HOST[:/dev/CONTAINER][:rwm]"
Status read_device(const std::string& value, Container& container);

}  // namespace synod::containerizer
