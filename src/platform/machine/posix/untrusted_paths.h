// Paths below directories that tasks may write, such as sandboxes.
//
// A task can replace any name there by a symbolic link, a FIFO or a hard link at any moment. So a
// privileged process declares these directories once, and its Disk and Processes then resolve every
// path below them one name at a time, by descriptors, and never follow a link.
//
// Source   openat(2), O_NOFOLLOW and O_PATH; symlink(7).
// Threads  distrust_below before other threads use files; the rest from any.
#pragma once

#include <string>

#include "platform/base/result.h"
#include "platform/machine/posix/descriptor.h"

namespace synod::machine {

// For the rest of this process. The directory itself, and the way to it, stay trusted.
void distrust_below(const std::string& directory);
bool is_untrusted(const std::string& path);

// A path as the *at system calls take it.
struct Location {
  Descriptor parent;  // not open for a trusted path, which `name` then holds whole
  std::string name;

  int at() const;
};
// permission_denied if a directory on an untrusted path is a symbolic link.
Result<Location> locate(const std::string& path);

// open(2), with O_CLOEXEC. An untrusted path opens only a directory (O_DIRECTORY) or else a regular
// file, and no hard link to another user's file.
Result<Descriptor> open_path(const std::string& path, int flags, unsigned mode = 0);

// With its missing parents. Precondition: is_untrusted(path).
Status make_untrusted_directories(const std::string& path, unsigned mode, bool sync);

}  // namespace synod::machine
