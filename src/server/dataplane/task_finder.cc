#include "server/dataplane/task_finder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iomanip>
#include <limits>
#include <vector>

#include "orchestration/containerizer/cgroups.h"
#include "platform/json/value.h"
#include "platform/machine/posix/descriptor.h"
#include "platform/machine/posix/proc.h"
#include "platform/machine/user_behind.h"
#include "platform/ports/sockets/interface_name.h"

namespace synod::cli {
namespace {

namespace fs = std::filesystem;

constexpr int task_ancestors_max = 256;
constexpr int token_size_max = 4000;

struct RunningTask {
  std::string container;
  std::int64_t executor = 0;
  std::string group;  // the container whose network it may share
};

std::vector<fs::path> entries_of(const fs::path& directory) {
  std::vector<fs::path> all;
  std::error_code error;
  for (fs::directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
    all.push_back(it->path());
  }
  return all;
}

std::string target_of(const fs::path& link) {
  std::error_code error;
  return fs::read_symlink(link, error);
}

// Anybody can create names in /dev/shm before the agent does.
bool is_own_directory(const fs::path& path) {
  struct stat facts = {};
  return ::lstat(path.c_str(), &facts) == 0 && S_ISDIR(facts.st_mode) &&
         facts.st_uid == ::geteuid();
}

std::optional<RunningTask> running_task(const fs::path& own) {
  const json::Value record =
      json::parse(machine::read_kernel_file(own / "executor").value_or("")).value_or({});
  const auto process = machine::stat_of(record["pid"].as_int());
  if (!process || process->start_time != record["start_time"].as_unsigned()) {
    return std::nullopt;
  }
  return RunningTask{own.filename(), process->pid, std::string(record["group"].as_string())};
}

std::vector<RunningTask> running_tasks(const fs::path& identities) {
  std::vector<RunningTask> tasks;
  for (const fs::path& own : entries_of(identities)) {
    if (auto task = running_task(own)) {
      tasks.push_back(*std::move(task));
    }
  }
  return tasks;
}

// As /proc/PID/cgroup has it; empty if it cannot be told. A cgroup's id is its file handle.
fs::path cgroup_path(std::uint64_t id) {
  constexpr int kernfs_handle = 0xfe;
  alignas(file_handle) std::array<char, sizeof(file_handle) + sizeof(id)> buffer{};
  auto* const handle = reinterpret_cast<file_handle*>(buffer.data());
  handle->handle_bytes = sizeof(id);
  handle->handle_type = kernfs_handle;
  std::memcpy(&buffer[sizeof(file_handle)], &id, sizeof(id));
  for (const std::string root : {"/sys/fs/cgroup", "/sys/fs/cgroup/unified"}) {
    const machine::Descriptor mount(::open(root.c_str(), O_RDONLY | O_CLOEXEC));
    struct statfs facts = {};
    if (::fstatfs(mount.get(), &facts) == 0 && facts.f_type == CGROUP2_SUPER_MAGIC) {
      const machine::Descriptor group(::open_by_handle_at(mount.get(), handle, O_PATH | O_CLOEXEC));
      const std::string path = target_of(fmt::format("/proc/self/fd/{}", group.get()));
      return path.starts_with(root + "/") ? path.substr(root.size()) : "";
    }
  }
  return {};
}

// Whoever may create cgroups can name one after a container, but cannot put its executor there.
std::string container_of_cgroup(const fs::path& identities, std::uint64_t id) {
  for (fs::path group = cgroup_path(id); group.has_filename(); group = group.parent_path()) {
    // That of a task's debug containers is beside the task's, or beside its pod's.
    const bool is_of_tools = group.extension() == containerizer::tools_group_suffix;
    if (const auto task =
            running_task(identities / (is_of_tools ? group.stem() : group.filename()))) {
      const std::string lines =
          "\n" +
          machine::read_kernel_file(fmt::format("/proc/{}/cgroup", task->executor)).value_or("");
      const std::string line = "\n0::" + (is_of_tools ? group.parent_path() : group).string();
      if (lines.contains(line + "\n") || lines.contains(line + "/")) {
        return task->container;
      }
    }
  }
  return "";
}

// 0: none. A neighbor with many descriptors comes last: it has another user, or a larger table.
std::int64_t holder_of(const machine::SocketOwner& socket) {
  std::vector<std::pair<off_t, std::int64_t>> candidates;
  for (const std::int64_t pid : machine::all_pids()) {
    const std::string process = fmt::format("/proc/{}", pid);
    struct stat facts = {};
    // Since Linux 6.2 the size is the number of descriptors.
    const bool is_likely = ::stat(process.c_str(), &facts) == 0 && facts.st_uid == socket.user &&
                           ::stat((process + "/fd").c_str(), &facts) == 0;
    if (pid != ::getpid()) {  // has a descriptor for each connection of the machine
      candidates.emplace_back(is_likely ? facts.st_size : std::numeric_limits<off_t>::max(), pid);
    }
  }
  std::ranges::sort(candidates, [](const auto& a, const auto& b) {
    return std::tie(a.first, b.second) < std::tie(b.first, a.second);  // then the youngest
  });
  const std::string target = fmt::format("socket:[{}]", socket.inode);
  for (const auto& [size, pid] : candidates) {
    const std::vector<fs::path> all = entries_of(fmt::format("/proc/{}/fd", pid));
    if (std::any_of(all.rbegin(), all.rend(),
                    [&target](const fs::path& one) { return target_of(one) == target; })) {
      return pid;
    }
  }
  return 0;
}

std::string mounts_of(std::int64_t pid) { return target_of(fmt::format("/proc/{}/ns/mnt", pid)); }

std::string container_of_process(const std::vector<RunningTask>& tasks, std::int64_t pid) {
  const std::string mounts = mounts_of(pid);
  for (int up = 0; up < task_ancestors_max && pid > 1; ++up) {
    if (const auto it = std::ranges::find(tasks, pid, &RunningTask::executor); it != tasks.end()) {
      return it->container;
    }
    const auto process = machine::stat_of(pid);
    pid = process ? process->parent : 0;
  }
  // Not every executor has mounts of its own.
  if (mounts.empty() || mounts == mounts_of(::getpid()) || mounts == mounts_of(1)) {
    return "";
  }
  const auto it = std::ranges::find_if(
      tasks, [&mounts](const RunningTask& task) { return mounts_of(task.executor) == mounts; });
  return it == tasks.end() ? "" : it->container;
}

std::string container_at(const fs::path& identities, const std::string& interface) {
  for (const fs::path& own : entries_of(identities)) {
    if (ports::interface_of(own.filename()) == interface && running_task(own)) {
      return own.filename();
    }
  }
  for (const RunningTask& task : running_tasks(identities)) {
    if (!task.group.empty() && ports::interface_of(task.group) == interface) {
      return task.container;
    }
  }
  return "";
}

std::string container_behind(const fs::path& identities, const ports::Address& from,
                             const ports::Address& to) {
  if (!is_own_directory(identities.parent_path()) || !is_own_directory(identities)) {
    return "";
  }
  const machine::SocketOwner socket = machine::owner_of_socket(from, to);
  if (socket.inode == 0) {
    return container_at(identities, machine::interface_towards(from.host));
  }
  const std::string container = container_of_cgroup(identities, socket.cgroup);
  return container.empty() ? container_of_process(running_tasks(identities), holder_of(socket))
                           : container;
}

}  // namespace

dataplane::CoordinatorRelayOptions::Task task_behind(const std::string& identities,
                                                     const ports::Address& from,
                                                     const ports::Address& to) {
  const std::string container = container_behind(identities, from, to);
  if (container.empty()) {
    return {};
  }
  // The task may own this file, but can put there only a token that it has anyway.
  std::string token;
  std::ifstream(fs::path(identities) / container / "files/identity") >> std::setw(token_size_max) >>
      token;
  return {container, token};
}

}  // namespace synod::cli
