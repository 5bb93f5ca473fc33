#include "orchestration/containerizer/cgroups.h"

#include <algorithm>
#include <charconv>

namespace synod::containerizer {

namespace {

constexpr std::int64_t period_micros = 100'000;

// By making one for a container: `directory` may be there from an earlier agent where nothing can
// be changed now, as in a container without the right.
bool can_make(ports::Disk& disk, const std::string& parent, const std::string& directory,
              std::uint64_t unique) {
  const Result<bool> there = disk.exists(parent);
  const std::string trial = directory + "/trial-" + std::to_string(unique);
  return there && *there && disk.make_directories(trial) && disk.remove(trial);
}

std::int64_t shares_of(const CgroupLimits& limits) {
  return std::max<std::int64_t>(2, (limits.gives_way ? 10 : 1024) * limits.cpus_milli / 1000);
}

std::int64_t quota_of(std::int64_t cpus_milli) {
  return std::max<std::int64_t>(1000, period_micros * cpus_milli / 1000);
}

// The kernel's own mapping of shares [2, 262144] to weights [1, 10000].
std::int64_t weight_of(std::int64_t shares) {
  return 1 + ((std::min<std::int64_t>(shares, 262'144) - 2) * 9999) / 262'142;
}

std::string v1_directory(const Cgroups& cgroups, const char* controller,
                         const std::string& container_id) {
  return cgroups.hierarchy + "/" + controller + "/" + cgroups.root + "/" + container_id;
}

std::string v2_directory(const Cgroups& cgroups, const std::string& container_id) {
  return cgroups.hierarchy + "/" + cgroups.root + "/" + container_id;
}

Cgroups detect_v2(ports::Disk& disk, Cgroups found, const CgroupWishes& wishes,
                  std::uint64_t unique) {
  const std::string root = found.hierarchy + "/" + found.root;
  if (!can_make(disk, found.hierarchy, root, unique)) {
    return found;
  }
  found.version = CgroupVersion::v2;
  // A controller must be handed down by every directory above ours; where it cannot, it is missing.
  const auto enable = [&](const char* controller) {
    for (const std::string& directory : {found.hierarchy, root}) {
      auto file = disk.open(directory + "/cgroup.subtree_control", ports::OpenMode::write);
      if (!file || !(*file)->write_at(0, std::string("+") + controller)) {
        return false;
      }
    }
    return true;
  };
  found.cpu = wishes.cpu && enable("cpu");
  found.memory = wishes.memory && enable("memory");
  found.swap = found.memory && disk.exists(root + "/memory.swap.max").value_or(false);
  return found;
}

}  // namespace

Cgroups detect_cgroups(ports::Disk& disk, const CgroupWishes& wishes, std::uint64_t unique) {
  Cgroups found;
  found.hierarchy = wishes.hierarchy;
  found.root = wishes.root;
  if (!wishes.cpu && !wishes.memory) {
    return found;
  }
  const Result<bool> unified = disk.exists(wishes.hierarchy + "/cgroup.controllers");
  if (unified && *unified) {
    return detect_v2(disk, found, wishes, unique);
  }
  const auto usable = [&](const char* controller) {
    const std::string parent = found.hierarchy + "/" + controller;
    return can_make(disk, parent, parent + "/" + found.root, unique);
  };
  found.cpu = wishes.cpu && usable("cpu");
  found.memory = wishes.memory && usable("memory");
  found.swap =
      found.memory &&
      disk.exists(v1_directory(found, "memory", "memory.memsw.limit_in_bytes")).value_or(false);
  found.freezer = usable("freezer");
  if (found.cpu || found.memory || found.freezer) {
    found.version = CgroupVersion::v1;
  }
  return found;
}

CgroupPlan plan_cgroups(const Cgroups& cgroups, const std::string& container_id,
                        const CgroupLimits& limits) {
  CgroupPlan plan;
  const std::string shares = std::to_string(shares_of(limits));
  const std::string quota =
      limits.cpus_milli_max > 0 ? std::to_string(quota_of(limits.cpus_milli_max)) : "";
  const std::string memory = std::to_string(std::max(limits.memory_bytes, memory_bytes_min));
  const std::string memory_max =
      limits.memory_bytes_max > 0
          ? std::to_string(std::max(limits.memory_bytes_max, memory_bytes_min))
          : "";
  if (cgroups.version == CgroupVersion::v1) {
    if (cgroups.freezer) {
      plan.directories.push_back(v1_directory(cgroups, "freezer", container_id));
    }
    if (cgroups.cpu) {
      const std::string directory = v1_directory(cgroups, "cpu", container_id);
      plan.directories.push_back(directory);
      plan.writes.push_back({directory + "/cpu.shares", shares});
      if (!quota.empty()) {
        plan.writes.push_back({directory + "/cpu.cfs_period_us", std::to_string(period_micros)});
        plan.writes.push_back({directory + "/cpu.cfs_quota_us", quota});
      }
    }
    if (cgroups.memory) {
      const std::string directory = v1_directory(cgroups, "memory", container_id);
      plan.directories.push_back(directory);
      plan.writes.push_back({directory + "/memory.soft_limit_in_bytes", memory});
      if (!memory_max.empty()) {
        plan.writes.push_back({directory + "/memory.limit_in_bytes", memory_max});
      }
    }
  } else if (cgroups.version == CgroupVersion::v2) {
    const std::string directory = v2_directory(cgroups, container_id);
    plan.directories.push_back(directory);
    if (cgroups.cpu) {
      plan.writes.push_back(
          {directory + "/cpu.weight", std::to_string(weight_of(shares_of(limits)))});
      if (!quota.empty()) {
        plan.writes.push_back(
            {directory + "/cpu.max", quota + " " + std::to_string(period_micros)});
      }
    }
    if (cgroups.memory && !memory_max.empty()) {
      plan.writes.push_back({directory + "/memory.max", memory_max});
    }
  }
  if (cgroups.swap && !memory_max.empty()) {  // as much again, as under Docker
    const std::uint64_t bytes = std::max(limits.memory_bytes_max, memory_bytes_min);
    plan.writes.push_back(
        {swap_limit_file(cgroups, container_id),
         std::to_string(cgroups.version == CgroupVersion::v1 ? 2 * bytes : bytes)});
  }
  return plan;
}

std::string swap_limit_file(const Cgroups& cgroups, const std::string& container_id) {
  return !cgroups.swap ? ""
         : cgroups.version == CgroupVersion::v2
             ? v2_directory(cgroups, container_id) + "/memory.swap.max"
             : v1_directory(cgroups, "memory", container_id) + "/memory.memsw.limit_in_bytes";
}

CgroupPlan plan_group_cgroups(const Cgroups& cgroups, const std::string& group_id,
                              const CgroupLimits& limits) {
  CgroupPlan plan = plan_cgroups(cgroups, group_id, limits);
  const auto add = [&plan](const std::string& file, const char* word) {
    plan.writes.insert(plan.writes.begin(), FileWrite{file, word});
  };
  if (cgroups.version == CgroupVersion::v2) {
    for (const auto& [has, word] :
         {std::pair(cgroups.cpu, "+cpu"), std::pair(cgroups.memory, "+memory")}) {
      if (has) {
        add(v2_directory(cgroups, group_id) + "/cgroup.subtree_control", word);
      }
    }
  } else if (cgroups.memory) {
    // Else kernels before 5.11 do not count what is below.
    add(v1_directory(cgroups, "memory", group_id) + "/memory.use_hierarchy", "1");
  }
  return plan;
}

std::string in_words(const Cgroups& cgroups, const CgroupWishes& wishes) {
  if (!wishes.cpu && !wishes.memory) {
    return "no cgroups: not asked for, or not root";
  }
  if (cgroups.version == CgroupVersion::none) {
    return "no cgroups: none can be made below " + wishes.hierarchy;
  }
  std::string lacks;
  if (wishes.cpu && !cgroups.cpu) {
    lacks = "cpu";
  }
  if (wishes.memory && !cgroups.memory) {
    lacks += lacks.empty() ? "memory" : " and memory";
  }
  const std::string version = cgroups.version == CgroupVersion::v1 ? "v1" : "v2";
  return "cgroups " + version + (lacks.empty() ? "" : " without the controller of " + lacks);
}

std::string usage_directory(const Cgroups& cgroups, const std::string& container_id) {
  if (cgroups.version == CgroupVersion::v2) {
    return v2_directory(cgroups, container_id);
  }
  return "";
}

Destruction plan_destruction(const Cgroups& cgroups, const std::string& container_id) {
  Destruction plan;
  plan.directories = plan_cgroups(cgroups, container_id, CgroupLimits{}).directories;
  if (cgroups.version == CgroupVersion::v1 && cgroups.freezer) {
    const std::string freezer = v1_directory(cgroups, "freezer", container_id);
    plan.freeze.push_back({freezer + "/freezer.state", "FROZEN"});
    plan.thaw.push_back({freezer + "/freezer.state", "THAWED"});
  } else if (cgroups.version == CgroupVersion::v2) {
    const std::string directory = v2_directory(cgroups, container_id);
    plan.kill.push_back({directory + "/cgroup.kill", "1"});
  }
  for (const std::string& directory : plan.directories) {
    plan.process_lists.push_back(directory + "/cgroup.procs");
  }
  return plan;
}

std::vector<std::int64_t> parse_process_list(ByteView text) {
  std::vector<std::int64_t> pids;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const ByteView line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    std::int64_t pid = 0;
    const auto [rest, error] = std::from_chars(line.data(), line.data() + line.size(), pid);
    if (error == std::errc() && rest == line.data() + line.size() && pid > 0) {
      pids.push_back(pid);
    }
  }
  return pids;
}

std::vector<MemoryFiles> memory_files(const Cgroups& cgroups, const std::string& container_id) {
  if (!cgroups.memory) {
    return {};
  }
  const bool is_v2 = cgroups.version == CgroupVersion::v2;
  const std::string own =
      is_v2 ? v2_directory(cgroups, container_id) : v1_directory(cgroups, "memory", container_id);
  if (is_v2) {  // which counts what happens below, too
    return {{own + "/memory.events", own + "/memory.max", own + "/memory.peak",
             own + "/memory.current"}};
  }
  std::vector<MemoryFiles> files;
  for (const std::string& group : {own, own + runtime_group}) {
    files.push_back({group + "/memory.oom_control", group + "/memory.limit_in_bytes",
                     group + "/memory.max_usage_in_bytes", group + "/memory.usage_in_bytes"});
  }
  return files;
}

std::string processes_file(const Cgroups& cgroups, const std::string& container_id) {
  switch (cgroups.version) {
    case CgroupVersion::none: return "";
    case CgroupVersion::v1:
      return v1_directory(cgroups, "pids", container_id) + runtime_group + "/pids.events";
    case CgroupVersion::v2:
      return v2_directory(cgroups, container_id) + runtime_group + "/pids.events";
  }
  return "";
}

std::uint64_t parse_oom_kills(ByteView text) {
  constexpr ByteView name = "oom_kill ";
  std::size_t at = 0;
  while ((at = text.find(name, at)) != ByteView::npos) {
    if (at == 0 || text[at - 1] == '\n') {
      std::uint64_t count = 0;
      const ByteView rest = text.substr(at + name.size());
      std::from_chars(rest.data(), rest.data() + rest.size(), count);
      return count;
    }
    at += name.size();
  }
  return 0;
}

}  // namespace synod::containerizer
