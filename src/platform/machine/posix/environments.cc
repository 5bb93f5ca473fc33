#include "platform/machine/posix/environments.h"

#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <thread>
#include <utility>

#include "platform/machine/posix/proc.h"

namespace synod::machine {
namespace {

constexpr std::chrono::milliseconds exec_pause{1};
// Of one search: an exec may hang on a file server.
constexpr int exec_pauses_max = 1000;
// Of one process: it may have unmapped its environment.
constexpr int short_reads_max = 20;
// A busy machine always has new processes.
constexpr int listings_max = 4;

std::optional<ProcessEnvironment> environment_of(std::int64_t pid, int* pauses_left) {
  int short_reads = 0;
  while (true) {
    const auto stat = stat_of(pid);
    const auto text = read_kernel_file("/proc/" + std::to_string(pid) + "/environ");
    if (!stat || stat->state == 'Z' || stat->state == 'X' || !text) {
      return std::nullopt;
    }
    if (stat->is_in_exec && text->empty() && *pauses_left > 0) {
      --*pauses_left;
      std::this_thread::sleep_for(exec_pause);
      continue;
    }
    // An exec that began after the stat cuts the text short.
    if (text->size() >= stat->environment_bytes || ++short_reads == short_reads_max) {
      return ProcessEnvironment{{pid, stat->start_time}, split_zero_ended(*text)};
    }
  }
}

// nullopt if it is missing, or not ours to know.
std::optional<std::pair<dev_t, ino_t>> file_at(const std::string& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) {
    return std::nullopt;
  }
  return std::pair(status.st_dev, status.st_ino);
}

std::string root_of(std::int64_t pid) { return "/proc/" + std::to_string(pid) + "/root"; }

bool has_other_root(std::int64_t pid) {
  const auto root = file_at(root_of(pid));
  return root && root != file_at("/");
}

std::int64_t outermost_ancestor_among(std::int64_t pid, const std::set<std::int64_t>& pids) {
  std::int64_t outermost = pid;
  std::set<std::int64_t> seen;  // a reused pid could close a circle
  for (auto stat = stat_of(pid); stat && seen.insert(stat->pid).second;
       stat = stat_of(stat->parent)) {
    if (pids.contains(stat->pid)) {
      outermost = stat->pid;
    }
  }
  return outermost;
}

// A task's image may hold anything at that path, so its executor or supervisor decides for it.
void drop_other_roots(const std::string& path, std::vector<ProcessEnvironment>* found) {
  std::set<std::int64_t> pids;
  for (const ProcessEnvironment& process : *found) {
    pids.insert(process.id.pid);
  }
  std::erase_if(*found, [&](const ProcessEnvironment& process) {
    return has_other_root(process.id.pid) &&
           has_own_file_at(outermost_ancestor_among(process.id.pid, pids), path);
  });
}

}  // namespace

bool has_own_file_at(std::int64_t pid, const std::string& path) {
  if (!has_other_root(pid)) {
    return false;
  }
  const auto theirs = file_at(root_of(pid) + path);
  return theirs && theirs != file_at(path);
}

std::vector<ProcessEnvironment> processes_with(const std::string& name, const std::string& value) {
  const std::string assignment = name + "=" + value;
  std::vector<ProcessEnvironment> found;
  std::set<std::int64_t> seen;
  int pauses_left = exec_pauses_max;
  for (int listing = 0; listing < listings_max; ++listing) {
    const std::size_t seen_before = seen.size();
    for (const std::int64_t pid : all_pids()) {
      auto process = seen.insert(pid).second ? environment_of(pid, &pauses_left) : std::nullopt;
      if (process && std::ranges::contains(process->assignments, assignment)) {
        found.push_back(std::move(*process));
      }
    }
    if (seen.size() == seen_before) {
      break;
    }
  }
  if (value.starts_with('/')) {
    drop_other_roots(value, &found);
  }
  return found;
}

}  // namespace synod::machine
