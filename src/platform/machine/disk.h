// The file system.
#pragma once

#include <memory>
#include <string>

#include "platform/ports/disk.h"

namespace synod::machine {

// What other users of the machine may do with files and directories that are made.
enum class Others {
  read,     // 0755 and 0644
  nothing,  // 0700 and 0600
};
std::unique_ptr<ports::Disk> make_disk(Others others = Others::read);

// Takes away what `mode_max` does not allow, as of files that earlier releases left open to all.
// Nothing is done to what is not there, or belongs to somebody else.
Status narrow(const std::string& path, unsigned mode_max);

}  // namespace synod::machine
