// The /etc/resolv.conf of tasks without an image: a file of the agent's, mounted over the
// machine's in a mount namespace of the task's own. It names the data plane as the only server.
#pragma once

#include <string>

namespace synod::cli {

// In an executor's environment: that file.
inline constexpr char resolver_file_variable[] = "SYNOD_RESOLV_CONF";

// "" if there is none.
std::string machine_resolv_conf();

// In place, because running tasks have it mounted.
void write_task_resolv_conf(const std::string& path, const std::string& resolver);

// In a task's first process, while it has one thread. Returns the file that it mounted, or "".
std::string mount_task_resolv_conf();

// The kernel drops the mount when the machine's file is replaced by a rename, as NetworkManager and
// systemd-resolved do. A thread mounts it again. Call it in the task's final mount namespace.
void keep_task_resolv_conf(const std::string& file);

}  // namespace synod::cli
