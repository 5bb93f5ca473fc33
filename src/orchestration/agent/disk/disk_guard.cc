#include "orchestration/agent/disk/disk_guard.h"

#include <algorithm>
#include <utility>

#include "orchestration/agent/disk/measure_directories.sh.h"
#include "orchestration/agent/runner/limits.h"
#include "orchestration/content/peer_images.h"
#include "platform/access/limits.h"
#include "platform/ports/submit.h"

namespace synod::agent {
namespace {

constexpr std::int64_t gib = std::int64_t{1} << 30U;
constexpr std::int64_t fastest_bytes_per_ms = 8 << 20;
constexpr std::int64_t fastest_inodes_per_ms = 200;
constexpr std::int64_t sample_period_min_ms = 4;
constexpr std::int64_t sample_period_max_ms = 250;
// Its files may go with its tasks, which would then restart and fill the disk again.
constexpr Duration ban_time = Duration::seconds(600);
// Over a longer time, a database's overwrites would explain any loss.
constexpr Duration estimate_interval_max = Duration::seconds(5);
constexpr Duration start_delay_max = Duration::seconds(2);
constexpr Duration upload_idle_max = Duration::seconds(std::int64_t{6} * 3600);
constexpr Duration suspension_max = Duration::seconds(std::int64_t{24} * 3600);
constexpr char setting_file[] = "/meta/disk_guard";
constexpr char shares_file[] = "/meta/disk_shares";
constexpr char no_shares[] = "[{},{}]";

std::int64_t free_bytes(const ports::Space& space) {
  return static_cast<std::int64_t>(space.available_bytes);
}
std::int64_t free_inodes(const ports::Space& space) {
  return static_cast<std::int64_t>(space.available_files);
}
std::int64_t reserve_bytes(const ports::Space& space) {
  return std::min(static_cast<std::int64_t>(space.total_bytes / 10), 50 * gib);
}
std::int64_t reserve_inodes(const ports::Space& space) {
  return static_cast<std::int64_t>(space.total_files / 10);
}
std::int64_t ballast_bytes(const ports::Space& space) {
  return std::min(reserve_bytes(space) / 4, gib);
}

bool is_near_reserve(const ports::Space& space) {
  return free_bytes(space) < 2 * reserve_bytes(space) ||
         free_inodes(space) < 2 * reserve_inodes(space);
}

bool has_changed(const ports::Space& now, const ports::Space& then) {
  return std::abs(free_bytes(now) - free_bytes(then)) > reserve_bytes(now) / 256 ||
         std::abs(free_inodes(now) - free_inodes(then)) > reserve_inodes(now) / 256;
}

// The fastest disk cannot fill an eighth of what is free between two samples.
Duration sample_period(const ports::Space& space) {
  std::int64_t full_in_ms = free_bytes(space) / fastest_bytes_per_ms;
  if (space.total_files > 0) {  // btrfs has no fixed number
    full_in_ms = std::min(full_in_ms, free_inodes(space) / fastest_inodes_per_ms);
  }
  return Duration::millis(std::clamp(full_in_ms / 8, sample_period_min_ms, sample_period_max_ms));
}

// "/shop" of "shop" and "/shop"; empty for what belongs to no team.
std::string team_of(const std::string& name) {
  const std::string bare = name.substr(name.starts_with('/') ? 1 : 0);
  return bare.empty() || bare == content::unconfined_namespace ? "" : "/" + bare;
}

std::string over_its_share(const std::string& name_space) {
  return "The node's disk is almost full, and " + name_space +
         " has used its share of the remaining space. Free some, or move a volume: synod volume ls";
}

}  // namespace

DiskGuard::DiskGuard(const LauncherPorts& ports, Host host)
    : ports_(ports), host_(std::move(host)) {
  host_.images.on_stored(scope_.wrap([this](const std::string& payer, const std::string& path) {
    add_writer("layers of " + payer, team_of(payer), {{path, true}});
  }));
  struct Stored {
    bool is_enabled = false;
    Bytes shares = {};
    ports::Space space = {};
  };
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, work_dir = host_.options.work_dir] {
        if (!ports::read_file(*disk, work_dir + setting_file, 16).value_or("").starts_with("on")) {
          return Stored();
        }
        return Stored{true,
                      ports::read_file(*disk, work_dir + shares_file, 16 << 20).value_or(no_shares),
                      disk->space(work_dir).value_or({})};
      },
      scope_.wrap([this](const Stored& stored) {
        is_enabled_ = stored.is_enabled;
        saved_ = stored.shares;
        const json::Value::Array saved = json::parse(saved_).value_or({}).items();
        for (std::size_t i = 0; i < saved.size(); ++i) {
          if (i < accounts_.size()) {
            accounts_.at(i).ledger.restore(saved[i]);
          } else {
            apps_[std::string(saved[i].as_string())] = {ports_.lane.now()};
          }
        }
        if (is_enabled_) {
          set_space(stored.space);
          sample();
        }
      }));
}

ports::ProcessSpec DiskGuard::shell() const {
  ports::ProcessSpec spec;
  spec.env = host_.environment;
  spec.directory = host_.options.work_dir;
  return spec;
}

// An app that was left running may also restart, as it must after a backup.
std::string DiskGuard::refusal_of_task(const std::string& name_space,
                                       const std::string& app) const {
  const bool is_spared = apps_.contains(app) && !apps_.at(app).is_stopped;
  const auto is_over = [&](const Account& one) { return one.ledger.is_over(name_space); };
  if (is_active() && !is_spared && std::ranges::any_of(accounts_, is_over)) {
    return over_its_share(name_space);
  }
  const auto ban = banned_until_.find(name_space);
  return ban != banned_until_.end() && ports_.lane.now() < ban->second
             ? name_space +
                   " has filled this node's disk, and can start nothing here for ten minutes"
             : "";
}

// The floor is below the ballast, so the others can pull again once that is released.
std::string DiskGuard::refusal_of_transfer(const std::string& name_space,
                                           const std::string& app) const {
  const std::string why = refusal_of_task(name_space, app);
  const bool is_full = free_bytes(space_) < ballast_bytes(space_) / 2 ||
                       free_inodes(space_) < reserve_inodes(space_) / 8;
  return why.empty() && is_active() && is_full
             ? "the node's disk is almost full, and the rest is kept for running tasks"
             : why;
}

std::string DiskGuard::admit(const core::ContainerId& container) {
  const core::Executor* executor = host_.core.find(container);
  if (!is_active() || executor == nullptr || executor->spec.walls.empty()) {
    return "";
  }
  const std::string app = path_of_executor(executor->spec);
  std::string why = refusal_of_task(access::top_of(app), app);
  if (why.empty()) {
    apps_[app] = {ports_.lane.now()};
    add_container(*executor);
    keep_ballast({ports_.lane.now(), space_});
    measure_due();
  }
  return why;
}

// A privileged namespace may turn seccomp off, or need its notifications itself.
bool DiskGuard::limits_allocations(const Bytes& walls) const {
  const auto limits = access::walls_from(walls);
  return is_active() && !walls.empty() && limits && !limits->privileged;
}

std::map<std::string, std::string> DiskGuard::executor_variables(
    const core::ContainerId& container) const {
  const core::Executor* executor = host_.core.find(container);
  if (executor == nullptr || !limits_allocations(executor->spec.walls)) {
    return {};
  }
  return {{"SYNOD_TASK_ALLOCATIONS", host_.options.work_dir + setting_file}};
}

void DiskGuard::limit_session(const Bytes& walls, ports::ProcessSpec& session) const {
  constexpr int allocation_limit_descriptor = -1;  // of machine/posix/allocation_limit.h
  if (limits_allocations(walls)) {
    session.descriptors.push_back({allocation_limit_descriptor, ports::Descriptor::Kind::null,
                                   host_.options.work_dir + setting_file});
  }
}

void DiskGuard::before_start(const core::ContainerId& container, std::function<void()> start) {
  if (!containers_.contains(to_string(container))) {
    return start();
  }
  starts_.push_back({to_string(container), ports_.lane.now() + start_delay_max, std::move(start)});
  start_waiting();
}

void DiskGuard::start_waiting() {
  for (Start& start : std::exchange(starts_, {})) {
    if (ports_.lane.now() >= start.deadline ||
        (accounts_[0].ledger.is_measured(start.container) && !ballast_.is_pending())) {
      start.run();
    } else {
      starts_.push_back(std::move(start));
    }
  }
}

std::string DiskGuard::admit_upload(const std::string& name_space,
                                    const std::vector<DiskLedger::Path>& paths) {
  if (is_active()) {
    uploads_[paths.front().name] = ports_.lane.now();
    add_writer(paths.front().name, team_of(name_space), paths);
    measure_due();
  }
  return refusal_of_transfer(team_of(name_space));
}

void DiskGuard::add_writer(const std::string& writer, const std::string& name_space,
                           const std::vector<DiskLedger::Path>& paths) {
  for (Account& account : accounts_) {
    if (is_active() && !name_space.empty()) {
      account.ledger.add_writer(writer, name_space, paths);
    }
  }
}

void DiskGuard::add_container(const core::Executor& executor) {
  const std::string name = to_string(executor.container);
  if (!executor.spec.walls.empty() && !containers_.contains(name)) {
    const std::string app = path_of_executor(executor.spec);
    containers_[name] = {executor.container, access::top_of(app), app,
                         cgroups_of(host_.options, host_.core, executor), ports_.lane.now()};
    add_writer(name, containers_[name].name_space,
               written_paths(host_.options, host_.core, executor));
  }
}

void DiskGuard::update_writers() {
  const Instant now = ports_.lane.now();
  for (const auto& [key, executor] : host_.core.executors()) {
    add_container(executor);
    if (const auto one = containers_.find(to_string(executor.container));
        one != containers_.end()) {
      one->second.seen_at = now;
      if (executor.process) {
        apps_[one->second.app].ran_at = now;
      }
    }
  }
  // A task may end before what it wrote is measured, and its app must still be stopped.
  const Duration kept_for = Duration::seconds(is_near_reserve(space_) ? 60 : 0);
  std::erase_if(containers_, [&](const auto& one) { return now - one.second.seen_at > kept_for; });
  std::erase_if(apps_, [&](const auto& one) { return now - one.second.ran_at > suspension_max; });
  std::set<std::string> writers;
  for (const auto& [name, container] : containers_) {
    writers.insert(name);
    if (const std::string path = host_.artifacts.cache_download_of(name); !path.empty()) {
      add_writer(name, container.name_space, {{path, true}});
    }
  }
  for (const auto& [holder, payer, path] : host_.images.pull_directories()) {
    add_writer(*writers.insert(holder).first, team_of(payer), {{path, true}});
  }
  std::erase_if(uploads_, [this](const auto& one) {
    return ports_.lane.now() - one.second > upload_idle_max;
  });
  for (const auto& [name, at] : uploads_) {
    writers.insert(name);
  }
  for (Account& account : accounts_) {
    account.ledger.keep_writers(writers);
    for (const auto& [name, container] : containers_) {
      if (container.seen_at != now) {
        account.ledger.end_writer(name);
      }
    }
  }
}

// A disk that does not change costs one statvfs.
void DiskGuard::sample() {
  std::map<std::string, std::vector<std::string>> cgroups;
  const bool counts = is_near_reserve(space_);
  for (auto it = containers_.begin(); counts && it != containers_.end(); ++it) {
    cgroups[it->first] = it->second.cgroups;
  }
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, processes = &ports_.processes, lane = &ports_.journal_lane,
       work_dir = host_.options.work_dir, cgroups = std::move(cgroups), counts, last = space_,
       counted = counted_.space, awaits_end = !culprits_.empty()] {
        Sample made{lane->now(), disk->space(work_dir).value_or(last)};
        if (counts && (awaits_end || has_changed(made.space, counted))) {
          auto& written = made.written.emplace();
          for (const auto& [container, its] : cgroups) {
            if (auto writes = writes_of(*disk, *processes, its)) {
              written[container] = *std::move(writes);
            }
          }
        }
        return made;
      },
      scope_.wrap([this](const Sample& made) {
        set_space(made.space);
        if (is_active()) {
          look(made);
        }
        start_waiting();
        const bool is_idle =
            containers_.empty() && uploads_.empty() && host_.images.pull_directories().empty();
        ports_.lane.after(is_idle ? Duration::seconds(1) : sample_period(space_),
                          scope_.wrap([this] { sample(); }));
      }));
}

void DiskGuard::set_space(const ports::Space& space) {
  space_ = space;
  accounts_[0].ledger.set_space(free_bytes(space), reserve_bytes(space), ports_.lane.now());
  accounts_[1].ledger.set_space(free_inodes(space), reserve_inodes(space), ports_.lane.now());
}

void DiskGuard::look(const Sample& sample) {
  update_writers();
  estimate(sample);
  keep_ballast(sample);
  host_.images.fail_pulls([this](const std::string& holder, const std::string& payer) {
    return refusal_of_transfer(team_of(payer),
                               containers_.contains(holder) ? containers_.at(holder).app : "");
  });
  measure_due();
  save();
}

void DiskGuard::estimate(const Sample& sample) {
  if (!sample.written) {
    return;
  }
  Sample before = std::exchange(counted_, sample);
  const Duration interval = sample.at - before.at;
  if (!before.written || interval > estimate_interval_max) {
    return;
  }
  DiskLedger::Sizes written;
  for (const auto& [container, writes] : *sample.written) {
    written[container] =
        std::max<std::int64_t>(writes.bytes - (*before.written)[container].bytes, 0);
  }
  stop(accounts_[0].ledger.estimate(free_bytes(before.space) - free_bytes(space_), written));
  // The kernel does not count the inodes that a process creates.
  DiskLedger& inodes = accounts_[1].ledger;
  stop(inodes.estimate(free_inodes(before.space) - free_inodes(space_),
                       inodes.extrapolate(interval)));
}

void DiskGuard::keep_ballast(const Sample& sample) {
  const auto runs = [this](const auto& one) {
    return containers_.contains(one.first) &&
           culprits_.contains(containers_.at(one.first).name_space);
  };
  if (!culprits_.empty() && sample.written && std::ranges::none_of(*sample.written, runs)) {
    culprits_.clear();
    ballast_.release();
  }
  // Nobody is to blame, for example if the host's own files have filled the disk.
  if (culprits_.empty() && free_bytes(space_) < reserve_bytes(space_) / 20 &&
      accounts_[0].ledger.is_settled()) {
    ballast_.release();
  }
  if (free_bytes(space_) > 2 * ballast_bytes(space_)) {
    culprits_.clear();
    if (!containers_.empty()) {
      ballast_.hold(ballast_bytes(space_));
    }
  }
}

// Each namespace has a du of its own, so that its many files delay only its own measurement.
void DiskGuard::measure_due() {
  for (Account& account : accounts_) {
    const std::size_t at_once = account.ledger.is_low() ? 32 : 4;
    for (const std::string& name_space : account.ledger.due()) {
      if (account.measurements.size() < at_once) {
        measure(account, name_space);
      }
    }
  }
}

void DiskGuard::measure(Account& account, const std::string& name_space) {
  const DiskLedger::Sizes due = account.ledger.begin_measurement(name_space);
  ports::ProcessSpec spec = shell();
  spec.argv = {"/bin/sh", "-c", measure_directories_sh, "measure", account.unit};
  for (const auto& [path, size] : due) {
    spec.argv.push_back(path);
  }
  const auto ended = [this, &account, name_space, due](const Result<Bytes>& output) {
    const auto over = account.measurements.extract(name_space);
    if (!output || output->size() >= PipedProgram::piece_size_bytes) {
      ports_.lane.log().warning("agent", "the disk usage of {} cannot be measured", name_space);
      ports_.lane.after(Duration::seconds(5), scope_.wrap([&account, name_space] {
        account.ledger.record(name_space, {});
      }));
      return;
    }
    DiskLedger::Sizes sizes = due;
    add_sizes(*output, sizes);
    record(account, name_space, sizes);
  };
  // Through a pipe, because the disk may be full.
  auto program = PipedProgram::start(ports_.lane, ports_.processes, std::move(spec),
                                     PipedProgram::Direction::reads_output);
  if (!program) {
    return ended(program.error());
  }
  (account.measurements[name_space] = *std::move(program))->read(ended);
}

// The free space must not be older than the sizes, or their growth would seem to be harmless.
void DiskGuard::record(Account& account, const std::string& name_space,
                       const DiskLedger::Sizes& sizes) {
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, work_dir = host_.options.work_dir] { return disk->space(work_dir); },
      scope_.wrap([this, &account, name_space, sizes](const Result<ports::Space>& space) {
        set_space(space ? *space : space_);
        stop(account.ledger.record(name_space, sizes));
        start_waiting();
      }));
}

void DiskGuard::stop(const DiskLedger::Stops& containers) {
  // Any task of a culprit could take the ballast too.
  if (free_bytes(space_) < ballast_bytes(space_) / 2) {
    for (const std::string& name_space : accounts_[0].ledger.culprits()) {
      culprits_.insert(name_space);
      banned_until_[name_space] = ports_.lane.now() + ban_time;
    }
  }
  ::mesos::v1::TaskStatus status;
  status.set_reason(::mesos::v1::TaskStatus::REASON_CONTAINER_LIMITATION_DISK);
  std::vector<core::LimitReached> events;
  for (const auto& [name, one] : containers_) {
    if (containers.contains(name) || culprits_.contains(one.name_space)) {
      apps_[one.app] = {ports_.lane.now(), true};
      events.push_back({one.id, over_its_share(one.name_space), status.SerializePartialAsString()});
    }
  }
  for (const core::LimitReached& event : events) {
    host_.report(event);
    kill_writers(to_string(event.container));
  }
}

// Otherwise they write on until the executor has ended and its cgroup is emptied.
void DiskGuard::kill_writers(const std::string& container) {
  if (counted_.written && counted_.written->contains(container)) {
    for (const ports::ProcessId process : counted_.written->at(container).processes) {
      static_cast<void>(ports_.processes.signal(process, ports::signal_kill));  // it may have ended
    }
  }
}

// Without a flush, which could hold up the samples for long. A damaged file begins a new count.
void DiskGuard::save() {
  if (ports_.lane.now() - saved_at_ < Duration::seconds(1)) {
    return;
  }
  saved_at_ = ports_.lane.now();
  json::Value all =
      json::Value::Array{accounts_[0].ledger.to_json(), accounts_[1].ledger.to_json()};
  // Then come the apps that were left running, which must start again after a reboot.
  for (const auto& [name, app] : apps_) {
    const auto is_over = [top = access::top_of(name)](const Account& one) {
      return one.ledger.is_over(top);
    };
    if (!app.is_stopped && std::ranges::any_of(accounts_, is_over)) {
      all.push(name);
    }
  }
  const std::string text = json::to_string(all);
  if (text == saved_) {
    return;
  }
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, path = host_.options.work_dir + shares_file, text] {
        const std::string own_user;
        return disk->write_private(path, &own_user, text).has_value();
      },
      scope_.wrap([this, text](bool is_written) { saved_ = is_written ? text : ""; }));
}

}  // namespace synod::agent
