#include "server/dataplane/task_finder.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iomanip>
#include <sstream>
#include <vector>

#include "platform/json/value.h"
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

std::vector<RunningTask> running_tasks(const fs::path& identities) {
  std::vector<RunningTask> tasks;
  if (!is_own_directory(identities.parent_path()) || !is_own_directory(identities)) {
    return tasks;
  }
  for (const fs::path& own : entries_of(identities)) {
    const json::Value record =
        json::parse(machine::read_kernel_file(own / "executor").value_or("")).value_or({});
    const auto process = machine::stat_of(record["pid"].as_int());
    if (process && process->start_time == record["start_time"].as_unsigned()) {
      tasks.push_back({own.filename(), process->pid, std::string(record["group"].as_string())});
    }
  }
  return tasks;
}

// 0: none. The youngest processes are the likeliest.
std::int64_t holder_of(std::uint32_t inode) {
  const std::string socket = fmt::format("socket:[{}]", inode);
  std::vector<std::int64_t> pids = machine::all_pids();
  std::ranges::sort(pids, std::greater());
  std::erase(pids, ::getpid());  // has a descriptor for each connection of the machine
  const auto found = std::ranges::find_if(pids, [&socket](std::int64_t pid) {
    return std::ranges::any_of(entries_of(fmt::format("/proc/{}/fd", pid)),
                               [&socket](const fs::path& one) { return target_of(one) == socket; });
  });
  return found == pids.end() ? 0 : *found;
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

std::string container_at(const std::vector<RunningTask>& tasks, const std::string& host) {
  in_addr address{};
  if (::inet_pton(AF_INET, host.c_str(), &address) != 1) {
    return "";
  }
  const std::string wanted = fmt::format("{:08X}", address.s_addr);
  std::istringstream routes(machine::read_kernel_file("/proc/net/route").value_or(""));
  for (std::string line; std::getline(routes, line);) {
    std::string interface;
    std::string destination;
    std::istringstream(line) >> interface >> destination;
    const auto is_there = [&interface](const RunningTask& task) {
      return ports::interface_of(task.container) == interface ||
             (!task.group.empty() && ports::interface_of(task.group) == interface);
    };
    const auto it = destination == wanted ? std::ranges::find_if(tasks, is_there) : tasks.end();
    if (it != tasks.end()) {
      return it->container;
    }
  }
  return "";
}

}  // namespace

dataplane::CoordinatorRelayOptions::Task task_behind(const std::string& identities,
                                                     const ports::Address& from,
                                                     const ports::Address& to) {
  const std::vector<RunningTask> tasks = running_tasks(identities);
  const std::uint32_t inode = machine::inode_of_socket(from, to);
  const std::string container =
      inode != 0 ? container_of_process(tasks, holder_of(inode)) : container_at(tasks, from.host);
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
