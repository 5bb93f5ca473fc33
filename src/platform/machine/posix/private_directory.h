// A user's own copy of a directory that everybody may write, such as /tmp.
//
// The copy is DIRECTORY/.synod-private/USER. So it is on the same file system, and is emptied at
// boot if the directory is. Only root can enter .synod-private.
//
// Source   mount_namespaces(7), tmpfiles.d(5).
// Threads  Only while the process has one, after unshare_mounts().
#pragma once

#include <string>
#include <vector>

#include "platform/base/result.h"
#include "platform/machine/posix/mounts.h"

namespace synod::machine {

// Mounts the copy over `directory`. Those of `kept` whose `root` exists below it stay visible.
// Whatever somebody else has put in the way is renamed, so no path to a kept one can be redirected.
// While the result is open, systemd-tmpfiles does not remove the copy.
Result<Descriptor> mount_private_directory(const std::string& directory, const std::string& user,
                                           std::vector<ConfinedPath> kept);

}  // namespace synod::machine
