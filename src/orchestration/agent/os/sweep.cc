#include "orchestration/agent/os/sweep.h"

#include <algorithm>

#include "orchestration/agent/os/kernel_file.h"
#include "orchestration/agent/os/process_limit.h"
#include "orchestration/containerizer/paths.h"
#include "orchestration/containerizer/plan.h"

namespace synod::agent {

namespace {

constexpr Duration pause_min = Duration::millis(20);
constexpr Duration pause_max = Duration::seconds(10);
constexpr int quick_rounds = 10;
constexpr int told_after_round = 20;
constexpr std::size_t end_size_max = 1 << 20;
constexpr std::size_t named_max = 3;

void ignore(const Status&) {}  // the next round tries again

// False if one is still there.
bool remove_all(ports::Disk& disk, const std::vector<std::string>& directories) {
  bool gone = true;
  for (const std::string& directory : directories) {
    const auto there = disk.exists(directory);
    gone = (!there || !*there || disk.remove(directory)) && gone;
  }
  return gone;
}

struct Killed {
  bool listed = false;  // at least one of the cgroups is there
  bool any = false;
};

Killed kill_listed(ports::Disk& disk, ports::Processes& processes,
                   const std::vector<std::string>& process_lists) {
  Killed killed;
  for (const std::string& path : process_lists) {
    if (auto text = read_kernel_file(disk, path); text) {
      killed.listed = true;
      for (const std::int64_t pid : containerizer::parse_process_list(*text)) {
        killed.any = true;
        if (auto id = processes.find(pid); id) {
          ignore(processes.signal(*id, ports::signal_kill));
        }
      }
    }
  }
  return killed;
}

// What the container itself made below its cgroup, deepest first.
void find_nested(ports::Disk& disk, const std::string& cgroup, std::vector<std::string>& nested) {
  const auto names = disk.list(cgroup);
  for (const std::string& name : names ? *names : std::vector<std::string>()) {
    const std::string below = cgroup + "/" + name;
    if (const auto there = disk.exists(below + "/cgroup.procs"); there && *there) {
      find_nested(disk, below, nested);
      nested.push_back(below);
    }
  }
}

// An OCI runtime makes groups in every hierarchy of a v1, with its container in them; of ours
// there are four. `devices` always has one: a look there tells whether there are any, so it comes
// last and is removed last.
std::vector<std::string> runtime_cgroups(ports::Disk& disk, const containerizer::Cgroups& cgroups,
                                         const std::string& container_id) {
  const std::string below = "/" + cgroups.root + "/" + container_id;
  const std::string devices = cgroups.hierarchy + "/devices" + below;
  if (const auto any = disk.exists(devices); !any || !*any) {
    return {};
  }
  std::vector<std::string> found;
  const auto names = disk.list(cgroups.hierarchy);
  for (const std::string& name : names ? *names : std::vector<std::string>()) {
    const std::string cgroup = cgroups.hierarchy + "/" + name + below;
    if (const auto there = disk.exists(cgroup); cgroup != devices && there && *there) {
      found.push_back(cgroup);
    }
  }
  found.push_back(devices);
  return found;
}

bool sweep_nested(ports::Disk& disk, ports::Processes& processes,
                  const std::vector<std::string>& cgroups) {
  std::vector<std::string> nested;
  std::vector<std::string> lists;
  for (const std::string& cgroup : cgroups) {
    find_nested(disk, cgroup, nested);
  }
  for (const std::string& cgroup : nested) {
    lists.push_back(cgroup + "/cgroup.procs");
  }
  return !kill_listed(disk, processes, lists).any && remove_all(disk, nested) &&
         remove_all(disk, cgroups);
}

// Under v1 the pids group comes first: it is found only as long as the others exist.
std::vector<std::string> own_cgroups(const containerizer::Cgroups& cgroups,
                                     const std::string& container_id) {
  auto directories = containerizer::plan_destruction(cgroups, container_id).directories;
  if (cgroups.version == containerizer::CgroupVersion::v1) {
    directories.insert(directories.begin(), pids_directory(cgroups, container_id));
  }
  return directories;
}

// Of its own: the variable by which its processes are found has that alone.
std::string last_part(const std::string& container_id) {
  return container_id.substr(container_id.rfind('/') + 1);
}

std::vector<std::int64_t> pids_of(const Sweep& sweep) {
  std::vector<std::int64_t> pids;
  for (const std::string& path :
       containerizer::plan_destruction(sweep.cgroups, sweep.container_id).process_lists) {
    if (const auto text = read_kernel_file(sweep.disk, path); text) {
      for (const std::int64_t pid : containerizer::parse_process_list(*text)) {
        pids.push_back(pid);
      }
    }
  }
  if (pids.empty()) {
    for (const auto& process : sweep.processes.find_by_environment(
             containerizer::container_variable, last_part(sweep.container_id))) {
      pids.push_back(process.id.pid);
    }
  }
  // One that is in several hierarchies stands in each.
  std::sort(pids.begin(), pids.end());
  pids.erase(std::unique(pids.begin(), pids.end()), pids.end());
  return pids;
}

bool sweep_own(ports::Disk& disk, ports::Processes& processes,
               const containerizer::Cgroups& cgroups, const std::string& wanted) {
  const std::string container_id = present_cgroup(disk, cgroups, wanted);
  const containerizer::Destruction plan = containerizer::plan_destruction(cgroups, container_id);
  for (const auto& write : plan.freeze) {
    ignore(write_kernel_file(disk, write));
  }
  for (const auto& write : plan.kill) {
    ignore(write_kernel_file(disk, write));
  }
  const Killed killed = kill_listed(disk, processes, plan.process_lists);
  const auto made_by_runtime = runtime_cgroups(disk, cgroups, container_id);
  for (const auto& write : plan.thaw) {
    ignore(write_kernel_file(disk, write));
  }
  if (!made_by_runtime.empty()) {
    const std::vector<std::string> first(made_by_runtime.begin(), made_by_runtime.end() - 1);
    return !killed.any && sweep_nested(disk, processes, first) &&
           sweep_nested(disk, processes, {made_by_runtime.back()});
  }
  if (killed.listed) {
    const std::vector<std::string> own = own_cgroups(cgroups, container_id);
    return !killed.any && (remove_all(disk, own) || sweep_nested(disk, processes, own));
  }
  // Without cgroups every process of the machine is looked at.
  const auto left =
      processes.find_by_environment(containerizer::container_variable, last_part(container_id));
  for (const auto& process : left) {
    ignore(processes.signal(process.id, ports::signal_kill));
  }
  return left.empty();
}

// False if a command or a debug container of it is left.
bool sweep_tools(ports::Disk& disk, ports::Processes& processes,
                 const containerizer::Cgroups& cgroups, const std::string& container_id) {
  const std::string tools = last_part(container_id) + containerizer::tools_group_suffix;
  std::vector<std::string> groups = runtime_cgroups(disk, cgroups, tools);
  if (groups.empty()) {
    groups = containerizer::plan_destruction(cgroups, tools).directories;
  }
  return std::ranges::all_of(groups, [&](const std::string& one) {
    return !disk.exists(one).value_or(false) || sweep_nested(disk, processes, {one});
  });
}

void sweep_again(const Sweep& sweep, int round,
                 const std::function<void(std::optional<Bytes>)>& done) {
  if (sweep_container(sweep.disk, sweep.processes, sweep.cgroups, sweep.container_id)) {
    return done(sweep.sandbox.empty() ? std::nullopt : read_end(sweep.disk, sweep.sandbox));
  }
  if (is_told_after(round)) {
    const std::string what = words_of_stuck(sweep.disk, pids_of(sweep));
    sweep.lane.log().warning("agent", "container {}: {}", sweep.container_id, what);
    if (sweep.stuck) {
      sweep.stuck(what);
    }
  }
  sweep.lane.after(sweep_pause(round),
                   [sweep, round, done] { sweep_again(sweep, round + 1, done); });
}

}  // namespace

Duration sweep_pause(int round) {
  Duration pause = pause_min;
  for (int i = quick_rounds; i < round && pause < pause_max; ++i) {
    pause = pause * 3 / 2;
  }
  return std::min(pause, pause_max);
}

bool is_told_after(int round) { return round == told_after_round; }

std::string words_of_stuck(ports::Disk& disk, const std::vector<std::int64_t>& pids) {
  std::string names;
  for (std::size_t i = 0; i < std::min(pids.size(), named_max); ++i) {
    // "17 (cp) D 1 ...": the name may hold anything, and ends with the last parenthesis.
    const auto stat = read_kernel_file(disk, "/proc/" + std::to_string(pids[i]) + "/stat");
    const std::size_t end = stat ? stat->rfind(')') : std::string::npos;
    names += (i == 0 ? "" : ", ") +
             (end == std::string::npos ? std::to_string(pids[i]) : stat->substr(0, end + 1));
  }
  if (pids.size() > named_max) {
    names += " and " + std::to_string(pids.size() - named_max) + " more";
  }
  return (pids.size() == 1 ? "process " + names + " does" : "processes " + names + " do") +
         " not exit after SIGKILL: the kernel may be waiting for an unresponsive disk or file "
         "server";
}

std::optional<Bytes> read_end(ports::Disk& disk, const std::string& sandbox) {
  auto bytes = ports::read_file(disk, containerizer::end_file(sandbox), end_size_max);
  return bytes ? std::optional<Bytes>(std::move(*bytes)) : std::nullopt;
}

void sweep_and_read(const Sweep& sweep, std::function<void(std::optional<Bytes>)> done) {
  sweep_again(sweep, 0, done);
}

std::string present_cgroup(ports::Disk& disk, const containerizer::Cgroups& cgroups,
                           const std::string& container_id) {
  const auto plan = containerizer::plan_destruction(cgroups, container_id);
  const bool is_there = std::any_of(plan.directories.begin(), plan.directories.end(),
                                    [&disk](const std::string& directory) {
                                      const auto there = disk.exists(directory);
                                      return there && *there;
                                    });
  return is_there || plan.directories.empty() ? container_id : last_part(container_id);
}

void remove_group(ports::Disk& disk, const containerizer::Cgroups& cgroups,
                  const std::string& group_id) {
  if (cgroups.version == containerizer::CgroupVersion::none) {
    return;
  }
  std::vector<std::string> directories = runtime_cgroups(disk, cgroups, group_id);
  directories.append_range(own_cgroups(cgroups, group_id));
  (void)remove_all(disk, directories);
}

bool sweep_container(ports::Disk& disk, ports::Processes& processes,
                     const containerizer::Cgroups& cgroups, const std::string& wanted) {
  const bool has_no_tools = sweep_tools(disk, processes, cgroups, wanted);
  return sweep_own(disk, processes, cgroups, wanted) && has_no_tools;
}

}  // namespace synod::agent
