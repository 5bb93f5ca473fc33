// Whether the kernel can mount network volumes.
#pragma once

#include <string_view>

#include "platform/ports/disk.h"

namespace synod::agent {

// `name`: nfs or cifs. It is loaded, or its module is installed.
bool has_file_system(ports::Disk& disk, std::string_view name);

}  // namespace synod::agent
