// Files of the kernel's: they neither grow nor need a flush, and have no size of their own.
//
// Threads  A journal Lane's business.
#pragma once

#include "orchestration/containerizer/cgroups.h"
#include "platform/ports/disk.h"

namespace synod::agent {

inline Status write_kernel_file(ports::Disk& disk, const containerizer::FileWrite& write) {
  SYNOD_TRY_ASSIGN(const auto file, disk.open(write.path, ports::OpenMode::write));
  return file->write_at(0, write.content);
}

inline Result<Bytes> read_kernel_file(ports::Disk& disk, const std::string& path) {
  SYNOD_TRY_ASSIGN(const auto file, disk.open(path, ports::OpenMode::read));
  return file->read_at(0, 64 << 10);
}

}  // namespace synod::agent
