#include "orchestration/agent/runner/warden.h"

#include <charconv>
#include <utility>

#include "orchestration/agent/model/convert.h"
#include "orchestration/agent/os/kernel_file.h"
#include "orchestration/agent/os/sweep.h"
#include "orchestration/agent/runner/limits.h"
#include "platform/ports/submit.h"

namespace synod::agent {

namespace {

std::string directory_of(const containerizer::Options& options, const core::Core& core,
                         const core::Executor& executor) {
  return containerizer::sandbox_directory(
      options.work_dir, sandbox_key(core.agent_id(), executor.spec, executor.container));
}

}  // namespace

Warden::Warden(const LauncherPorts& ports, const containerizer::Options& options,
               const core::Core& core, WardenOptions own, Report report)
    : ports_(ports),
      options_(options),
      core_(core),
      own_(std::move(own)),
      report_(std::move(report)) {}

void Warden::look_at_all() {
  std::vector<core::ContainerId> containers;
  for (const auto& [key, executor] : core_.executors()) {
    if (executor.process && !executor.termination) {
      containers.push_back(executor.container);
    }
  }
  look_at_groups(containers, [this] { looking_ = false; });
}

void Warden::look(bool at_all) {
  if (!looking_ && !core_.executors().empty() && has_groups()) {
    looking_ = true;
    ports::submit(
        ports_.lane, ports_.journal_lane,
        [disk = &ports_.disk] {
          return containerizer::parse_oom_kills(
              read_kernel_file(*disk, "/proc/vmstat").value_or(""));
        },
        scope_.wrap([this, at_all](std::uint64_t kills) {
          looking_ = std::exchange(oom_kills_, kills) != kills || at_all;
          if (looking_) {
            look_at_all();
          }
        }));
  }
  const bool due = ports_.lane.now() - counted_at_ >= own_.disk_interval;
  if (own_.enforce_disk && due && count_ == nullptr) {
    count_disk();
  }
}

void Warden::look_before(const core::ContainerId& container, std::function<void()> then) {
  if (!has_groups()) {
    return then();
  }
  look_at_groups({container}, std::move(then));
}

void Warden::look_at_groups(const std::vector<core::ContainerId>& containers,
                            std::function<void()> then) {
  struct Found {
    std::vector<core::LimitReached> reached;
    std::map<core::ContainerId, std::string> refused;
  };
  auto back = scope_.wrap([this, then = std::move(then)](const Found& found) {
    std::erase_if(refused_, [this](const auto& one) { return core_.find(one.first) == nullptr; });
    for (const auto& [container, words] : found.refused) {
      refused_[container] = words;
    }
    for (const core::LimitReached& reached : found.reached) {
      report_(reached);
    }
    then();
  });
  std::map<core::ContainerId, std::string> names;  // of their control groups
  for (const core::ContainerId& container : containers) {
    const core::Executor* executor = core_.find(container);
    names[container] = executor == nullptr
                           ? to_string(container)
                           : cgroup_name(sandbox_key(core_.agent_id(), executor->spec, container));
  }
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, cgroups = options_.cgroups, names] {
        Found found;
        for (const auto& [container, name] : names) {
          const std::string cgroup = present_cgroup(*disk, cgroups, name);
          if (auto reached = limit_reached(*disk, cgroups, container, cgroup)) {
            found.reached.push_back(std::move(*reached));
          }
          if (auto words = refused_processes(*disk, cgroups, cgroup); !words.empty()) {
            found.refused[container] = std::move(words);
          }
        }
        return found;
      },
      back);
}

void Warden::adjust(const core::Executor& executor) {
  ports_.journal_lane.post([disk = &ports_.disk, log = &ports_.lane.log(),
                            cgroups = options_.cgroups, container = to_string(executor.container),
                            limits = limits_of(options_, core_, executor)] {
    // Gone meanwhile: that is told elsewhere.
    const Status adjusted = adjust_limits(*disk, cgroups, container, limits);
    if (!adjusted && adjusted.error().code != ErrorCode::not_found) {
      log->warning("agent", "limits of {}: {}", container, to_string(adjusted.error()));
    }
  });
}

// The sandbox, and what a container with an image has changed in it.
void Warden::count_disk() {
  counted_at_ = ports_.lane.now();
  std::map<std::string, Quota> quotas;  // by path
  ports::ProcessSpec spec;
  spec.argv = {"du", "--summarize", "--block-size=1", "--"};
  for (const auto& [key, executor] : core_.executors()) {
    const std::uint64_t quota = disk_quota_of(core_, executor);
    if (!executor.process || quota == 0) {
      continue;
    }
    const std::string changes =
        containerizer::bundle_directory(options_.work_dir, to_string(executor.container)) +
        "/upper";
    for (const std::string& path : {directory_of(options_, core_, executor), changes}) {
      quotas[path] = Quota{executor.container, quota};
      spec.argv.push_back(path);
    }
  }
  if (quotas.empty()) {
    return;
  }
  spec.env = own_.environment;
  spec.directory = containerizer::program_directory(options_.work_dir, "du");
  auto back = scope_.wrap([this, spec, quotas] {
    count_ = std::make_unique<Program>(ports_, spec, [this, quotas](const ProgramEnd& end) {
      const std::unique_ptr<Program> over = std::move(count_);
      counted(quotas, end.output);  // what has gone meanwhile is an error, and no matter
    });
  });
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, directory = spec.directory] {
        static_cast<void>(disk->make_passing_directories(directory));
      },
      back);
}

void Warden::counted(const std::map<std::string, Quota>& quotas, const std::string& output) {
  disk_used_.clear();
  std::map<core::ContainerId, std::uint64_t> quota_of;
  std::size_t begin = 0;
  while (begin < output.size()) {
    const std::size_t end = std::min(output.find('\n', begin), output.size());
    const std::size_t tab = std::min(output.find('\t', begin), end);
    std::uint64_t bytes = 0;
    std::from_chars(output.data() + begin, output.data() + tab, bytes);
    const auto quota =
        quotas.find(output.substr(std::min(tab + 1, end), end - std::min(tab + 1, end)));
    if (quota != quotas.end()) {
      disk_used_[quota->second.container] += bytes;
      quota_of[quota->second.container] = quota->second.bytes;
    }
    begin = end + 1;
  }
  const auto used = disk_used_;  // what is reported may end the agent
  for (const auto& [container, quota] : quota_of) {
    if (used.at(container) > quota) {
      report_(disk_reached(container, used.at(container), quota));
    }
  }
}

std::string Warden::told_of(const core::ContainerId& container) const {
  const auto it = refused_.find(container);
  return it == refused_.end() ? "" : it->second;
}

std::uint64_t Warden::disk_used(const core::ContainerId& container) const {
  const auto it = disk_used_.find(container);
  return it == disk_used_.end() ? 0 : it->second;
}

}  // namespace synod::agent
