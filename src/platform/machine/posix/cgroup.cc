#include "platform/machine/posix/cgroup.h"

#include <dirent.h>
#include <sys/stat.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <memory>
#include <sstream>
#include <vector>

#include "platform/base/text/strings.h"
#include "platform/machine/posix/proc.h"

namespace synod::machine {
namespace {

std::optional<std::uint64_t> number_in(const std::string& path) {
  const auto text = read_kernel_file(path);
  if (!text) {
    return std::nullopt;
  }
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), value);
  return error == std::errc() ? std::optional(value) : std::nullopt;
}

struct Mount {
  std::string root;   // the part of the hierarchy that is visible
  std::string point;  // where
};

bool has_word(const std::string& list, const std::string& word) {
  const auto words = text::fields(list, ",");
  return std::ranges::contains(words, word);
}

// Version 1: the mount of that controller. Version 2: controller "".
std::optional<Mount> mount_of(const std::string& controller) {
  // Once: each container adds lines, and usage is asked for every second.
  static const std::string mounts = [] {
    std::string kept;
    std::istringstream all(read_kernel_file("/proc/self/mountinfo").value_or(""));
    for (std::string one; std::getline(all, one);) {
      kept += !one.contains(" - cgroup") ? "" : one + "\n";
    }
    return kept;
  }();
  std::istringstream lines(mounts);
  std::string line;
  while (std::getline(lines, line)) {
    const std::size_t dash = line.find(" - ");
    if (dash == std::string::npos) {
      continue;
    }
    std::istringstream head(line.substr(0, dash));
    std::istringstream tail(line.substr(dash + 3));
    std::string skipped;
    std::string type;
    std::string options;
    Mount mount;
    head >> skipped >> skipped >> skipped >> mount.root >> mount.point;
    tail >> type >> skipped >> options;
    if (controller.empty() ? type == "cgroup2"
                           : type == "cgroup" && has_word(options, controller)) {
      return mount;
    }
  }
  return std::nullopt;
}

// A line of /proc/PID/cgroup.
struct Membership {
  std::string controllers;  // "cpu,cpuacct"; empty for version 2
  std::string path;
};

std::vector<Membership> memberships(const std::string& process) {
  const auto text = read_kernel_file("/proc/" + process + "/cgroup");
  std::istringstream lines(text ? *text : "");
  std::vector<Membership> found;
  std::string line;
  while (std::getline(lines, line)) {
    const std::size_t first = line.find(':');
    const std::size_t second = line.find(':', first + 1);
    if (first != std::string::npos && second != std::string::npos) {
      found.push_back({line.substr(first + 1, second - first - 1), line.substr(second + 1)});
    }
  }
  return found;
}

// Our own path in the hierarchy of the controller ("" for version 2).
std::string own_path(const std::string& controller) {
  for (const Membership& one : memberships("self")) {
    if (controller.empty() ? one.controllers.empty() : has_word(one.controllers, controller)) {
      return one.path;
    }
  }
  return "/";
}

// Where the path of a hierarchy is seen below its mount; "" for the top and what lies outside.
std::string visible_path(const Mount& mount, std::string path) {
  if (mount.root != "/" && path.starts_with(mount.root)) {
    path.erase(0, mount.root.size());
  }
  // Outside of what a cgroup namespace shows.
  return path == "/" || path.contains("/..") ? "" : path;
}

// Calls with our own directory and then each above it, up to the mount.
void for_each_level(const std::string& controller,
                    const std::function<void(const std::string&)>& visit) {
  const auto mount = mount_of(controller);
  if (!mount) {
    return;
  }
  std::string path = visible_path(*mount, own_path(controller));
  while (!path.empty()) {
    visit(mount->point + path);
    path.erase(path.rfind('/'));
  }
  visit(mount->point);
}

// "max 100000" or "150000 100000".
std::optional<std::int64_t> parse_cpu_max(const std::string& text) {
  std::istringstream words(text);
  std::int64_t quota = 0;
  std::int64_t period = 0;
  words >> quota >> period;
  return words && period > 0 ? std::optional(quota * 1000 / period) : std::nullopt;
}

template <typename T>
void keep_least(std::optional<T>& least, std::optional<T> candidate) {
  if (candidate && (!least || *candidate < *least)) {
    least = candidate;
  }
}

// What a limit applies to, less the page cache that the kernel drops first. None where the
// directory has no memory controller.
std::optional<std::uint64_t> working_set_of(const std::string& directory) {
  const auto current = number_in(directory + "/memory.current");
  const auto usage = current ? current : number_in(directory + "/memory.usage_in_bytes");
  if (!usage) {
    return std::nullopt;
  }
  const std::string stat = read_kernel_file(directory + "/memory.stat").value_or("");
  const auto inactive = field_of(stat, current ? "inactive_file" : "total_inactive_file");
  return *usage - std::min(*usage, inactive.value_or(0));
}

Status add_processes_below(const std::string& path, int depth, ports::Usage& usage) {
  constexpr int depth_max = 8;
  SYNOD_TRY_ASSIGN(const std::string listed, read_kernel_file(path + "/cgroup.procs"));
  for (const std::string_view pid : text::split_trimmed(listed, '\n')) {
    const auto line = read_kernel_file("/proc/" + std::string(pid) + "/stat");
    if (const auto process = line && !pid.empty() ? parse_process_stat(*line) : std::nullopt) {
      add_usage(*process, usage);
    }
  }
  struct stat status {};
  if (depth == depth_max || ::stat(path.c_str(), &status) != 0 || status.st_nlink == 2) {
    return {};  // two links: no directory in it
  }
  const std::unique_ptr<DIR, int (*)(DIR*)> directory(::opendir(path.c_str()), &::closedir);
  while (const dirent* entry = directory ? ::readdir(directory.get()) : nullptr) {
    if (entry->d_type == DT_DIR && entry->d_name[0] != '.') {
      static_cast<void>(add_processes_below(path + "/" + entry->d_name, depth + 1, usage));
    }
  }
  return {};
}

}  // namespace

std::vector<std::string> cgroups_of(std::int64_t pid) {
  std::vector<std::string> found;
  for (const Membership& one : memberships(std::to_string(pid))) {
    if (const auto mount = mount_of(one.controllers.substr(0, one.controllers.find(',')))) {
      found.push_back(mount->point + visible_path(*mount, one.path));
    }
  }
  return found;
}

std::optional<std::uint64_t> field_of(const std::string& text, const std::string& name) {
  std::istringstream lines(text);
  std::string line;
  while (std::getline(lines, line)) {
    if (line.starts_with(name) && line.size() > name.size() &&
        (line[name.size()] == ' ' || line[name.size()] == ':')) {
      const std::size_t at = line.find_first_of("0123456789", name.size());
      if (at == std::string::npos) {
        return std::nullopt;
      }
      return std::strtoull(line.c_str() + at, nullptr, 10);
    }
  }
  return std::nullopt;
}

std::optional<std::int64_t> cgroup_cpus_milli() {
  std::optional<std::int64_t> least;
  for_each_level("", [&](const std::string& directory) {
    const auto text = read_kernel_file(directory + "/cpu.max");
    if (text) {
      keep_least(least, parse_cpu_max(*text));
    }
  });
  for_each_level("cpu", [&](const std::string& directory) {
    const auto quota = number_in(directory + "/cpu.cfs_quota_us");  // -1, unlimited, is no number
    const auto period = number_in(directory + "/cpu.cfs_period_us");
    if (quota && period && *period > 0) {
      keep_least(least, std::optional(static_cast<std::int64_t>(*quota * 1000 / *period)));
    }
  });
  return least;
}

std::optional<CgroupMemory> cgroup_memory() {
  std::optional<CgroupMemory> least;
  const auto consider = [&](const std::string& directory, const char* limit_name) {
    const auto limit = number_in(directory + "/" + limit_name);
    // Version 1 shows "no limit" as the greatest multiple of the page size.
    if (!limit || *limit > (std::uint64_t{1} << 60)) {
      return;
    }
    const std::uint64_t held = working_set_of(directory).value_or(0);
    if (!least || *limit < least->limit_bytes) {
      least = CgroupMemory{*limit, *limit > held ? *limit - held : 0};
    }
  };
  for_each_level("", [&](const std::string& directory) { consider(directory, "memory.max"); });
  for_each_level("memory", [&](const std::string& directory) {
    consider(directory, "memory.limit_in_bytes");
  });
  return least;
}

Result<ports::Usage> cgroup_usage(const std::string& path) {
  ports::Usage usage;
  SYNOD_TRY(add_processes_below(path, 0, usage));
  // The sum over the processes counts a shared page once for each, and no file in tmpfs.
  usage.memory_bytes = working_set_of(path).value_or(usage.memory_bytes);
  // Version 2 also counts processes that have ended.
  const auto stat = read_kernel_file(path + "/cpu.stat");
  if (const auto user = stat ? field_of(*stat, "user_usec") : std::nullopt) {
    const auto system = field_of(*stat, "system_usec").value_or(0);
    usage.cpu_user = Duration::micros(static_cast<std::int64_t>(*user));
    usage.cpu_system = Duration::micros(static_cast<std::int64_t>(system));
  }
  return usage;
}

}  // namespace synod::machine
