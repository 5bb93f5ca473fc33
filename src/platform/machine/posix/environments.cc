#include "platform/machine/posix/environments.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <thread>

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
    if (!stat || stat->state == 'Z' || stat->state == 'X' || !text.ok()) {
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

}  // namespace

std::vector<ProcessEnvironment> processes_with(const std::string& assignment) {
  std::vector<ProcessEnvironment> found;
  std::set<std::int64_t> seen;
  int pauses_left = exec_pauses_max;
  for (int listing = 0; listing < listings_max; ++listing) {
    const std::size_t seen_before = seen.size();
    for (const std::int64_t pid : all_pids()) {
      auto process = seen.insert(pid).second ? environment_of(pid, &pauses_left) : std::nullopt;
      if (process && std::ranges::count(process->assignments, assignment) > 0) {
        found.push_back(std::move(*process));
      }
    }
    if (seen.size() == seen_before) {
      break;
    }
  }
  return found;
}

}  // namespace synod::machine
