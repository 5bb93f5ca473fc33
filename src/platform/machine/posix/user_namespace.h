// What root sets up for a container in a user namespace, before its runtime starts.
//
// Source   user_namespaces(7), mount_setattr(2), acl(5).
// Threads  Only while the process has one.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "platform/base/result.h"

namespace synod::machine {

// ID 0 of the namespace is `uid` or `gid` of the host; any other ID n is `base` + n.
struct UserNamespaceIds {
  static constexpr std::uint32_t count = 65536;
  std::uint32_t uid = 0;
  std::uint32_t gid = 0;
  std::uint32_t base = 0;
};

// Covers each directory with an idmapped mount of itself, in the caller's mount namespace.
Status mount_idmapped(const UserNamespaceIds& ids, const std::vector<std::string>& directories);

// Leaves a process that reaps orphans in new user and PID namespaces, and mounts those on two
// existing files.
Status start_namespace_init(const UserNamespaceIds& ids, const std::string& user_file,
                            const std::string& pid_file);

// Closes a directory to other users of the host. By an ACL, the host's `users` get the access that
// its group or others had. Earlier entries stay if they are of this namespace.
Status share_directory(const UserNamespaceIds& ids, std::set<std::uint32_t> users,
                       const std::string& directory);

}  // namespace synod::machine
