// What the scheduler needs to know of an app's NFS and SMB volumes.
#pragma once

#include <string>

namespace synod::services {

struct NetworkVolumes {
  bool is_written = false;
  std::string modules;  // of the kernel: "cifs,nfs"
};

// `container`: as core::App has it.
NetworkVolumes network_volumes_of(const std::string& container);

}  // namespace synod::services
