#include "orchestration/agent/runner/disk_guard.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "orchestration/agent/model/convert.h"
#include "orchestration/agent/runner/limits.h"
#include "orchestration/agent/runner/measure_directories.sh.h"
#include "orchestration/containerizer/compose_service.h"
#include "platform/access/limits.h"
#include "platform/base/text/strings.h"
#include "platform/ports/submit.h"

namespace synod::agent {
namespace {

constexpr std::uint64_t reserve_bytes_max = 50ULL << 30U;

// Empty without access control.
std::string namespace_of_executor(const core::ExecutorSpec& executor) {
  const auto walls = access::walls_from(executor.walls);
  return walls.ok() ? access::top_of(walls->place) : "";
}

std::string over_its_share(const std::string& name_space) {
  return "The node's disk is almost full, and " + name_space +
         " has used its share of the remaining space. Free some, or move a volume: synod volume ls";
}

// Host paths are left out: others write there too, and one on a file server can block du.
std::vector<std::string> written_directories(const containerizer::Options& options,
                                             const core::Core& core,
                                             const core::Executor& executor) {
  const auto key = sandbox_key(core.agent_id(), executor.spec, executor.container);
  std::vector<std::string> paths = {
      key.parent.empty() ? containerizer::sandbox_directory(options.work_dir, key)
                         : containerizer::parent_directory(options.work_dir, key),
      containerizer::bundle_directory(options.work_dir, key.container_id)};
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
      options, {key, is_command ? containerizer::RunKind::command : containerizer::RunKind::custom,
                framework, messages.executor, messages.tasks, executor.spec.walls});
  if (!plan.ok()) {
    return paths;
  }
  paths.insert(paths.end(), plan->kept_volumes.begin(), plan->kept_volumes.end());
  if (const auto& container = plan->container) {
    for (const containerizer::Mount& mount : container->mounts) {
      if (mount.is_named && !mount.read_only) {
        paths.push_back(mount.source);
      }
    }
    const auto labels =
        is_command ? mesos::volume_labels_of(messages.tasks.front()) : mesos::VolumeLabels();
    if (!labels.instance.empty()) {
      const std::string layer =
          containerizer::kept_layer(options, namespace_of_executor(executor.spec), labels.instance);
      const std::string any = labels.anonymous_name("/");
      const std::string anonymous = any.substr(0, any.rfind('.')) + ".*";
      paths.insert(paths.end(), {layer, layer + "@*",
                                 containerizer::volume_directory(options.work_dir, anonymous)});
    }
  }
  return paths;
}

void add_sizes(std::string_view output, DiskLedger::Sizes& sizes) {
  for (const std::string_view line : text::fields(output, std::string_view("\0", 1))) {
    std::int64_t size = 0;
    std::from_chars(line.data(), line.data() + line.size(), size);
    const std::string path(line.substr(line.find('\t') + 1));
    const auto has_prefix = [&path](const auto& one) {
      return one.first.ends_with('*') &&
             path.starts_with(one.first.substr(0, one.first.size() - 1));
    };
    const auto found =
        sizes.contains(path) ? sizes.find(path) : std::ranges::find_if(sizes, has_prefix);
    if (found != sizes.end()) {
      found->second += size;
    }
  }
}

}  // namespace

DiskGuard::DiskGuard(const LauncherPorts& ports, const containerizer::Options& options,
                     const core::Core& core, std::map<std::string, std::string> environment,
                     std::function<void(core::EventBody)> report)
    : ports_(ports),
      options_(options),
      core_(core),
      environment_(std::move(environment)),
      report_(std::move(report)) {
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, work_dir = options.work_dir] {
        return ports::read_file(*disk, work_dir + "/meta/disk_guard", 16)
                   .value_or("")
                   .starts_with("on") &&
               disk->make_passing_directories(
                       containerizer::program_directory(work_dir, "disk-guard"))
                   .ok();
      },
      scope_.wrap([this](bool is_enabled) { is_enabled_ = is_enabled; }));
}

void DiskGuard::on_space(const ports::Space& space, bool has_access_control) {
  const auto set = [&](Account& account, std::uint64_t free, std::uint64_t reserve) {
    account.ledger.set_space(
        static_cast<std::int64_t>(std::min(free, reserve)),
        is_enabled_ && has_access_control ? static_cast<std::int64_t>(reserve) : 0);
  };
  set(accounts_[0], space.available_bytes, std::min(space.total_bytes / 10, reserve_bytes_max));
  set(accounts_[1], space.available_files, space.total_files / 10);
  look();
}

std::string DiskGuard::admit(const core::ExecutorSpec& executor) {
  for (const Account& account : accounts_) {
    if (account.ledger.is_low() && account.ledger.is_over(namespace_of_executor(executor))) {
      return over_its_share(namespace_of_executor(executor));
    }
  }
  look();  // before it writes
  return "";
}

std::string DiskGuard::why_no_transfers() const {
  return std::ranges::any_of(accounts_, &DiskLedger::is_critical, &Account::ledger)
             ? "the node's disk is almost full, and the rest is kept for running tasks"
             : "";
}

void DiskGuard::look() {
  for (Account& account : accounts_) {
    if (!account.ledger.is_low()) {
      continue;
    }
    std::set<std::string> running;
    for (const auto& [key, executor] : core_.executors()) {
      const std::string& container = *running.insert(to_string(executor.container)).first;
      if (!executor.spec.walls.empty() && !account.ledger.has_writer(container)) {
        account.ledger.add_writer(container, namespace_of_executor(executor.spec),
                                  written_directories(options_, core_, executor));
      }
    }
    account.ledger.keep_writers(running);
    if (du_ == nullptr) {
      measure(account, account.ledger.take_due());
    }
  }
}

void DiskGuard::measure(Account& account, const DiskLedger::Sizes& due) {
  if (due.empty()) {
    return;
  }
  ports::ProcessSpec spec;
  spec.argv = {"/bin/sh", "-c", measure_directories_sh, "measure", account.unit};
  for (const auto& [path, size] : due) {
    spec.argv.push_back(path);
  }
  spec.env = environment_;
  spec.directory = containerizer::program_directory(options_.work_dir, "disk-guard");
  du_ = std::make_unique<Program>(ports_, spec, [this, &account, due](const ProgramEnd& end) {
    const std::unique_ptr<Program> over = std::move(du_);
    if (end.output.ends_with("end")) {  // a full disk cuts it short
      DiskLedger::Sizes sizes = due;
      add_sizes(end.output, sizes);
      stop(account.ledger.record(sizes));
    }
  });
}

void DiskGuard::stop(const std::map<std::string, std::string>& containers) {
  std::vector<core::LimitReached> events;
  for (const auto& [key, executor] : core_.executors()) {
    if (const auto it = containers.find(to_string(executor.container)); it != containers.end()) {
      ::mesos::v1::TaskStatus status;
      status.set_reason(::mesos::v1::TaskStatus::REASON_CONTAINER_LIMITATION_DISK);
      events.push_back(
          {executor.container, over_its_share(it->second), status.SerializePartialAsString()});
    }
  }
  for (const core::LimitReached& event : events) {
    report_(event);
  }
}

}  // namespace synod::agent
