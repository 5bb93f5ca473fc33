#include "orchestration/agent/disk/writers.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <ranges>

#include "orchestration/agent/model/convert.h"
#include "orchestration/agent/os/kernel_file.h"
#include "orchestration/agent/runner/limits.h"
#include "orchestration/containerizer/compose_service.h"
#include "orchestration/containerizer/confinement.h"
#include "orchestration/containerizer/debugging/command_cgroup.h"
#include "platform/access/limits.h"
#include "platform/base/text/strings.h"

namespace synod::agent {
namespace {

std::vector<std::string> lasting_paths(const containerizer::Options& options,
                                       const containerizer::Plan& plan,
                                       const mesos::VolumeLabels& labels,
                                       const std::string& name_space) {
  std::vector<std::string> paths = plan.kept_volumes;
  if (!plan.container) {
    return paths;
  }
  for (const containerizer::Mount& mount : plan.container->mounts) {
    // Everybody writes below a parent of the work directory.
    const bool is_own_host_path = mount.is_host_path && mount.source.starts_with('/') &&
                                  !containerizer::path_below(mount.source, options.work_dir);
    if (!mount.read_only && (mount.is_named || is_own_host_path)) {
      paths.push_back(mount.source.substr(0, mount.source.find_last_not_of('/') + 1));
    }
  }
  if (!labels.instance.empty()) {
    const std::string layer = containerizer::kept_layer(options, name_space, labels.instance);
    const std::string any = labels.anonymous_name("/");
    const std::string anonymous = any.substr(0, any.rfind('.')) + ".*";
    paths.insert(paths.end(), {layer, layer + "@*",
                               containerizer::volume_directory(options.work_dir, anonymous)});
  }
  return paths;
}

std::int64_t leading_number(std::string_view text) {
  std::int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

}  // namespace

std::string path_of_executor(const core::ExecutorSpec& executor) {
  const auto walls = access::walls_from(executor.walls);
  return walls ? walls->place : "";
}

std::vector<std::string> cgroups_of(const containerizer::Options& options, const core::Core& core,
                                    const core::Executor& executor) {
  const auto key = sandbox_key(core.agent_id(), executor.spec, executor.container);
  const auto plan = containerizer::plan_destruction(options.cgroups, cgroup_name(key));
  if (plan.directories.empty()) {
    return {};
  }
  if (options.cgroups.version == containerizer::CgroupVersion::v1) {
    return {plan.directories.front()};
  }
  return {plan.directories.front(),
          containerizer::usage_directory(options.cgroups, key.container_id +
                                                              containerizer::tools_group_suffix +
                                                              containerizer::commands_group)};
}

std::vector<DiskLedger::Path> written_paths(const containerizer::Options& options,
                                            const core::Core& core,
                                            const core::Executor& executor) {
  const auto key = sandbox_key(core.agent_id(), executor.spec, executor.container);
  const bool is_new = !executor.process;
  std::vector<DiskLedger::Path> paths = {
      {key.parent.empty() ? containerizer::sandbox_directory(options.work_dir, key)
                          : containerizer::parent_directory(options.work_dir, key),
       is_new},
      {containerizer::bundle_directory(options.work_dir, key.container_id), is_new}};
  for (const std::string& cgroup : cgroups_of(options, core, executor)) {
    paths.push_back({"open:" + cgroup, is_new});
  }
  const ExecutorMessages messages(core, executor);
  ::mesos::v1::FrameworkInfo framework;
  if (const auto it = core.frameworks().find(executor.spec.key.framework);
      it != core.frameworks().end()) {
    framework.ParsePartialFromString(it->second.info);
  }
  const bool is_command = executor.spec.kind == core::ExecutorKind::command;
  if (is_command && messages.tasks.empty()) {
    return paths;
  }
  const auto plan = containerizer::plan(
      options, {key,
                is_command ? containerizer::RunKind::command : containerizer::RunKind::custom,
                framework,
                messages.executor,
                messages.tasks,
                executor.spec.walls,
                {},
                /*is_running=*/true});
  if (!plan) {
    return paths;
  }
  if (!plan->container && !plan->sandbox_owner.empty() && !access::is_root(plan->sandbox_owner)) {
    paths.push_back({"user:" + plan->sandbox_owner, is_new, true});
  }
  const auto labels =
      is_command ? mesos::volume_labels_of(messages.tasks.front()) : mesos::VolumeLabels();
  for (std::string& path :
       lasting_paths(options, *plan, labels, access::top_of(path_of_executor(executor.spec)))) {
    paths.push_back({std::move(path), false, true});
  }
  return paths;
}

void add_sizes(std::string_view output, DiskLedger::Sizes& sizes) {
  for (const std::string_view line : text::fields(output, std::string_view("\0", 1))) {
    const std::string path(line.substr(line.find('\t') + 1));
    const auto has_prefix = [&path](const auto& one) {
      return one.first.ends_with('*') &&
             path.starts_with(one.first.substr(0, one.first.size() - 1));
    };
    const auto found =
        sizes.contains(path) ? sizes.find(path) : std::ranges::find_if(sizes, has_prefix);
    if (found != sizes.end()) {
      found->second += leading_number(line);
    }
  }
}

std::optional<Writes> writes_of(ports::Disk& disk, ports::Processes& processes,
                                const std::vector<std::string>& cgroups) {
  constexpr std::string_view field = "\nwrite_bytes: ";
  std::optional<Writes> writes;
  for (const auto& [cgroup, below] :
       std::views::cartesian_product(cgroups, std::array{"", containerizer::runtime_group})) {
    for (const std::int64_t pid : containerizer::parse_process_list(
             read_kernel_file(disk, cgroup + below + "/cgroup.procs").value_or(""))) {
      const Bytes io = read_kernel_file(disk, "/proc/" + std::to_string(pid) + "/io").value_or("");
      const std::size_t at = io.find(field);
      const std::int64_t bytes =
          at == Bytes::npos ? 0 : leading_number(io.substr(at + field.size()));
      Writes& all = writes ? *writes : writes.emplace();
      all.bytes += bytes;
      if (const auto process = processes.find(pid); process) {
        all.processes.push_back(*process);
      }
    }
  }
  return writes;
}

}  // namespace synod::agent
