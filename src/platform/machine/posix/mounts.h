// Mounts that root makes for a task, in a mount namespace that nobody else sees.
//
// Source   mount(2), mount_namespaces(7), openat2(2), proc(5).
// Threads  Only while the process has one.
#pragma once

#include <string>

#include "platform/base/result.h"
#include "platform/machine/posix/descriptor.h"

namespace synod::machine {

// Later mounts of the machine are still seen; ours are seen by this process and its children alone.
Status unshare_mounts();
Status bind_file(const std::string& source, const std::string& target);
// A new /proc in which a user sees only their own processes. Needs Linux 5.8.
Status hide_other_processes();

// A path that a task chose, and the directory that it must not leave.
struct ConfinedPath {
  std::string root;
  std::string relative;  // empty: the root itself
  // A tenant may have chosen the root too: then a symbolic link on the way to it is followed only
  // if nobody but root can have put it there.
  bool checks_root = false;
  bool creates = false;  // missing directories, for the owner of the directory above
};

// An O_PATH descriptor. Symbolic links are followed as long as they end below the root:
// permission_denied otherwise.
Result<Descriptor> open_confined(const ConfinedPath& path);
// Mounts what open_confined finds at `target`, which is made. By its descriptor, so that a link
// that appears after the check changes nothing.
Status bind_confined(const ConfinedPath& path, const std::string& target);
// No symbolic link in this mount is followed any more. Needs Linux 5.10.
Status forbid_links(const std::string& mount);

}  // namespace synod::machine
