#include "orchestration/agent/runner/limits.h"

#include <algorithm>
#include <charconv>

#include "orchestration/agent/model/convert.h"
#include "orchestration/agent/os/kernel_file.h"
#include "orchestration/agent/os/process_limit.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/translate/process_limit.h"
#include "orchestration/translate/resources.h"

namespace synod::agent {

namespace {

namespace v1 = ::mesos::v1;

constexpr double mebibyte = 1 << 20;

// 0 if it cannot be told, and for "max".
std::uint64_t number_in(ports::Disk& disk, const std::string& path) {
  const auto text = read_kernel_file(disk, path);
  std::uint64_t number = 0;
  if (text) {
    std::from_chars(text->data(), text->data() + text->size(), number);
  }
  return number;
}

// Of the group, where the container has no limit of its own.
containerizer::MemoryFiles holding(ports::Disk& disk, const containerizer::Cgroups& cgroups,
                                   const std::string& cgroup,
                                   const containerizer::MemoryFiles& own) {
  constexpr std::uint64_t unlimited = 1ULL << 60;  // at least, as v1 has it; v2 says "max"
  const std::size_t slash = cgroup.find('/');
  const std::uint64_t limit = number_in(disk, own.limit);
  return slash == std::string::npos || (limit != 0 && limit < unlimited)
             ? own
             : containerizer::memory_files(cgroups, cgroup.substr(0, slash)).front();
}

core::LimitReached reached(const core::ContainerId& container, v1::TaskStatus::Reason reason,
                           const std::string& message, const char* resource, std::uint64_t bytes) {
  v1::TaskStatus status;
  status.set_reason(reason);
  v1::Resource* limit = status.mutable_limitation()->add_resources();
  limit->set_name(resource);
  limit->set_type(v1::Value::SCALAR);
  limit->mutable_scalar()->set_value(static_cast<double>(bytes) / mebibyte);
  return core::LimitReached{container, message, status.SerializePartialAsString()};
}

}  // namespace

ExecutorMessages::ExecutorMessages(const core::Core& core, const core::Executor& of) {
  executor.ParsePartialFromString(of.spec.info);
  for (const core::TaskKey& key : of.tasks) {
    const core::Task& task = core.tasks().at(key);
    if (!is_terminal(task.state)) {
      tasks.emplace_back().ParsePartialFromString(task.spec.info);
    }
  }
}

containerizer::CgroupLimits limits_of(const containerizer::Options& options, const core::Core& core,
                                      const core::Executor& executor) {
  const ExecutorMessages messages(core, executor);
  const bool is_command = executor.spec.kind == core::ExecutorKind::command;
  return containerizer::limits_of(
      options, {sandbox_key(core.agent_id(), executor.spec, executor.container),
                is_command ? containerizer::RunKind::command : containerizer::RunKind::custom,
                v1::FrameworkInfo(), messages.executor, messages.tasks});
}

containerizer::CgroupLimits group_limits_of(const containerizer::Options& options,
                                            const core::Core& core,
                                            const core::ContainerId& group) {
  containerizer::CgroupLimits sum;
  bool holds_cpus = true;
  bool holds_memory = true;
  for (const auto& [key, executor] : core.executors()) {
    if (!executor.spec.group || executor.spec.group->container != group) {
      continue;
    }
    const containerizer::CgroupLimits one = limits_of(options, core, executor);
    sum.cpus_milli += one.cpus_milli;
    sum.cpus_milli_max += one.cpus_milli_max;
    sum.memory_bytes += one.memory_bytes;
    sum.memory_bytes_max += one.memory_bytes_max;
    sum.gives_way = sum.gives_way || one.gives_way;
    holds_cpus = holds_cpus && one.cpus_milli_max != 0;
    holds_memory = holds_memory && one.memory_bytes_max != 0;
  }
  sum.cpus_milli_max = holds_cpus ? sum.cpus_milli_max : 0;
  sum.memory_bytes_max = holds_memory ? sum.memory_bytes_max : 0;
  return sum;
}

std::vector<containerizer::VolumePath> group_volumes_of(const std::string& work_dir,
                                                        const core::Core& core,
                                                        const core::ContainerId& group) {
  resources::Resources all;
  for (const auto& [key, executor] : core.executors()) {
    if (!executor.spec.group || executor.spec.group->container != group) {
      continue;
    }
    const ExecutorMessages messages(core, executor);
    for (const v1::TaskInfo& task : messages.tasks) {
      if (const auto bag = translate::resources_from(task.resources()); bag) {
        all.add(bag->unallocated());
      }
    }
  }
  return containerizer::volume_paths(work_dir, all);
}

std::uint64_t disk_quota_of(const core::Core& core, const core::Executor& executor) {
  const ExecutorMessages messages(core, executor);
  std::int64_t milli = 0;
  const auto add = [&milli](const translate::ResourceMessages& resources) {
    const auto bag = translate::resources_from(resources);
    milli += bag ? bag->unallocated().scalar("disk") : 0;
  };
  add(messages.executor.resources());
  for (const v1::TaskInfo& task : messages.tasks) {
    add(task.resources());
  }
  return (static_cast<std::uint64_t>(milli) << 20) / 1000;
}

Status adjust_limits(ports::Disk& disk, const containerizer::Cgroups& cgroups,
                     const std::string& container_id, const containerizer::CgroupLimits& limits) {
  const auto memory = containerizer::memory_files(cgroups, container_id);
  const std::string swap = containerizer::swap_limit_file(cgroups, container_id);
  const char* unlimited = cgroups.version == containerizer::CgroupVersion::v2 ? "max" : "-1";
  const bool keeps_memory = !memory.empty() && limits.memory_bytes_max != 0 &&
                            std::max(limits.memory_bytes_max, containerizer::memory_bytes_min) <=
                                number_in(disk, memory.front().limit);
  if (!keeps_memory && !swap.empty()) {  // v1 rejects a memory limit above this one
    SYNOD_TRY(write_kernel_file(disk, {swap, unlimited}));
  }
  for (const auto& write : containerizer::plan_cgroups(cgroups, container_id, limits).writes) {
    if (!keeps_memory || (write.path != memory.front().limit && write.path != swap)) {
      SYNOD_TRY(write_kernel_file(disk, write));
    }
  }
  if (limits.memory_bytes_max == 0 && !memory.empty()) {
    return write_kernel_file(disk, {memory.front().limit, unlimited});
  }
  return {};
}

std::optional<core::LimitReached> limit_reached(ports::Disk& disk,
                                                const containerizer::Cgroups& cgroups,
                                                const core::ContainerId& container,
                                                const std::string& cgroup) {
  for (const auto& files : containerizer::memory_files(cgroups, cgroup)) {
    const auto kills = read_kernel_file(disk, files.kills);
    if (!kills || containerizer::parse_oom_kills(*kills) == 0) {
      continue;
    }
    const auto files_of_limit = holding(disk, cgroups, cgroup, files);
    const std::uint64_t limit = number_in(disk, files_of_limit.limit);
    const std::uint64_t used =
        std::max(number_in(disk, files_of_limit.peak), number_in(disk, files_of_limit.usage));
    return reached(container, v1::TaskStatus::REASON_CONTAINER_LIMITATION_MEMORY,
                   "Memory limit exceeded: Requested: " + size_text(limit) +
                       " Maximum Used: " + size_text(used),
                   "mem", used);
  }
  return std::nullopt;
}

Result<std::uint32_t> process_limit_of(const containerizer::Request& request) {
  const bool is_command = request.kind == containerizer::RunKind::command && !request.tasks.empty();
  for (const v1::Label& label :
       (is_command ? request.tasks.front().labels() : request.executor.labels()).labels()) {
    if (label.key() != translate::process_limit_label) {
      continue;
    }
    if (const auto limit = translate::process_limit_from(label.value())) {
      return *limit;
    }
    return Error{ErrorCode::invalid_argument,
                 "the label " + label.key() + " " + translate::process_limit_rule};
  }
  const v1::ContainerInfo& container =
      is_command ? request.tasks.front().container() : request.executor.container();
  const bool has_own = std::ranges::any_of(container.docker().parameters(), [](const auto& one) {
    return one.key() == "pids-limit" && one.value() != "0";  // to Docker, 0 is the default
  });
  return has_own ? 0 : translate::default_process_limit;
}

std::string refused_processes(ports::Disk& disk, const containerizer::Cgroups& cgroups,
                              const std::string& cgroup) {
  if (cgroups.version == containerizer::CgroupVersion::none) {
    return "";
  }
  constexpr std::string_view before = "max ";
  const std::string outer = pids_directory(cgroups, cgroup);
  // Kernels differ in whether they count at the process's group or at the one with the limit.
  std::uint64_t times = 0;
  for (const std::string& file :
       {containerizer::processes_file(cgroups, cgroup), outer + "/pids.events"}) {
    const auto events = read_kernel_file(disk, file);
    if (times == 0 && events && events->starts_with(before)) {
      std::from_chars(events->data() + before.size(), events->data() + events->size(), times);
    }
  }
  if (times == 0) {
    return "";
  }
  const std::uint64_t of_runtime =
      number_in(disk, outer + containerizer::runtime_group + "/pids.max");
  const std::uint64_t ours = number_in(disk, outer + "/pids.max");
  const bool is_ours = ours != 0 && (of_runtime == 0 || ours < of_runtime);
  return "it could not create another process or thread " +
         (times == 1 ? std::string("once") : std::to_string(times) + " times") + ": it may have " +
         std::to_string(is_ours ? ours : of_runtime) +
         (is_ours ? " (label limits.processes)" : " (pids-limit)");
}

core::LimitReached disk_reached(const core::ContainerId& container, std::uint64_t used_bytes,
                                std::uint64_t quota_bytes) {
  return reached(
      container, v1::TaskStatus::REASON_CONTAINER_LIMITATION_DISK,
      "Disk usage (" + size_text(used_bytes) + ") exceeds quota (" + size_text(quota_bytes) + ")",
      "disk", quota_bytes);
}

std::string size_text(std::uint64_t bytes) {
  std::string unit = "B";
  for (const char* greater : {"KB", "MB", "GB", "TB"}) {
    if (bytes == 0 || bytes % 1024 != 0) {
      break;
    }
    bytes /= 1024;
    unit = greater;
  }
  return std::to_string(bytes) + unit;
}

}  // namespace synod::agent
