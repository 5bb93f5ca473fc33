#include "orchestration/agent/os/file_systems.h"

#include <fmt/format.h>

#include "orchestration/agent/os/kernel_file.h"
#include "platform/base/text/strings.h"

namespace synod::agent {

bool has_file_system(ports::Disk& disk, std::string_view name) {
  const Bytes loaded = read_kernel_file(disk, "/proc/filesystems").value_or("");
  const Bytes release = read_kernel_file(disk, "/proc/sys/kernel/osrelease").value_or("");
  const auto has_directory = [&](const char* below) {
    return disk.exists(fmt::format("/lib/modules/{}/kernel/fs/{}", text::trim(release), below))
        .value_or(false);
  };
  return loaded.contains(fmt::format("\t{}\n", name)) || (name == "nfs" && has_directory("nfs")) ||
         (name == "cifs" && (has_directory("cifs") || has_directory("smb/client")));
}

}  // namespace synod::agent
