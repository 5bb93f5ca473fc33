#include "server/processes/supervisor.h"

#include <csignal>

#include <algorithm>

#include "orchestration/agent/node.h"
#include "platform/machine/disk.h"
#include "platform/ports/entropy.h"
#include "server/processes/server_logs.h"

namespace synod::cli {
namespace {

constexpr Duration healthy_after = Duration::seconds(10);
constexpr Duration kill_after = Duration::seconds(3);

}  // namespace

Status make_closed_directories(ports::Disk& disk, const std::string& directory,
                               const std::vector<PlannedProcess>& processes) {
  SYNOD_TRY_ASSIGN(const bool there, disk.exists(directory));
  SYNOD_TRY(disk.make_directories(directory + "/logs"));
  SYNOD_TRY(machine::narrow(directory + "/logs", 0700));
  if (!there) {  // else it may hold other things than ours
    SYNOD_TRY(machine::narrow(directory, 0711));
  }
  // It has keys, and often lies in a project's repository.
  if (const std::string ignored = directory + "/.gitignore";
      directory.ends_with("/.synod") && !disk.exists(ignored).value_or(true)) {
    SYNOD_TRY(ports::write_file_atomically(disk, ignored, "*\n"));
  }
  for (const PlannedProcess& process : processes) {
    SYNOD_TRY(disk.make_directories(process.work_directory));
    SYNOD_TRY(machine::narrow(process.work_directory, process.role == "agent" ? 0711 : 0700));
  }
  return {};
}

bool is_gone_agent(ports::Disk& disk, const std::string& work_directory) {
  return disk.exists(work_directory + agent::gone_file).value_or(false);
}

Supervisor::Supervisor(ports::Lane& lane, ports::Processes& processes, ports::Disk& disk,
                       const UpPlan& plan, SupervisorOptions options)
    : lane_(lane), processes_(processes), disk_(disk), plan_(plan), options_(std::move(options)) {
  options_.environment["SYNOD_CLUSTER"] = plan.directory;
  for (const PlannedProcess& process : plan.processes) {
    auto child = std::make_unique<Child>();
    child->plan = &process;
    children_.push_back(std::move(child));
  }
}

Status Supervisor::start() {
  Status first;
  for (auto& child : children_) {
    Status started = spawn(*child);
    if (!started && first) {
      first = with_context("start " + child->plan->id, std::move(started).error());
    }
  }
  write_file();
  look_at_logs();
  return first;
}

Status Supervisor::spawn(Child& child) {
  const PlannedProcess& plan = *child.plan;
  SYNOD_TRY(disk_.make_directories(plan.work_directory));
  ports::ProcessSpec spec;
  spec.argv = plan.command;
  spec.env = options_.environment;
  spec.directory = plan.work_directory;
  spec.new_session = true;
  spec.descriptors = {{1, ports::Descriptor::Kind::append_file, plan.log},
                      {2, ports::Descriptor::Kind::append_file, plan.log}};
  SYNOD_TRY_ASSIGN(auto started, processes_.spawn(lane_, spec));
  child.id = started->id();
  child.started = lane_.now();
  child.watch = processes_.watch(
      lane_, child.id,
      scope_.wrap([this, &child](const ports::ExitStatus& status) { ended(child, status); }));
  lane_.log().info("up", "{} started pid={} address={}", plan.id, child.id.pid, plan.address);
  return {};
}

void Supervisor::ended(Child& child, const ports::ExitStatus& status) {
  lane_.log().warning("up", "{} pid={} exited: {}", child.plan->id, child.id.pid,
                      ports::to_string(status));
  const bool was_healthy = lane_.now() - child.started >= healthy_after;
  if (was_healthy) {
    child.backoff.reset();
  }
  child.id = {};
  write_file();
  if (stopping_) {
    if (stage_ended()) {
      stop_next();
    }
    return;
  }
  if (!options_.restart) {
    return;
  }
  if (is_gone_agent(disk_, child.plan->work_directory)) {
    lane_.log().info("up", "{} was marked gone, and is not restarted", child.plan->id);
    return;
  }
  // The other servers have standbys, which should get the CPU first. Tasks wait for their agent.
  const Duration delay = was_healthy && child.plan->role == "agent"
                             ? Duration()
                             : child.backoff.next(lane_.entropy().next());
  lane_.after(delay, scope_.wrap([this, &child] {
    if (stopping_ || child.id.pid != 0) {
      return;
    }
    const Status started = spawn(child);
    if (!started) {
      lane_.log().error("up", "{} cannot be started: {}", child.plan->id, started.error().message);
    }
    write_file();
  }));
}

// A month of ordinary use fills no disk.
void Supervisor::look_at_logs() {
  constexpr Duration interval = Duration::seconds(60);
  lane_.after(interval, scope_.wrap([this] {
    for (const auto& child : children_) {
      // One that never started has none.
      static_cast<void>(keep_log_small(disk_, child->plan->log).has_value());
    }
    look_at_logs();
  }));
}

void Supervisor::write_file() {
  ClusterFile file;
  file.supervisor = processes_.self();
  file.zk = plan_.zk;
  file.tls = plan_.tls;
  for (const auto& child : children_) {
    const PlannedProcess& plan = *child->plan;
    file.processes.push_back(
        {plan.role, plan.id, child->id, plan.address, plan.log, plan.command, plan.etcd});
  }
  const Status written = write_cluster_file(disk_, plan_.directory, file);
  if (!written) {
    lane_.log().error("up", "cluster.json not written: {}", written.error().message);
  }
}

std::size_t Supervisor::running() const {
  return static_cast<std::size_t>(std::count_if(
      children_.begin(), children_.end(), [](const auto& child) { return child->id.pid != 0; }));
}

void Supervisor::stop(std::function<void()> done) {
  stopping_ = true;
  stopped_ = std::move(done);
  stages_ = {"coordinator", "agent", "master", "services"};
  stop_next();
}

bool Supervisor::stage_ended() const {
  return stages_.empty() ||
         std::none_of(children_.begin(), children_.end(), [&](const auto& child) {
           return child->plan->role == stages_.back() && child->id.pid != 0;
         });
}

// Called at the start and whenever a stage has ended: moves on to the next role that still runs.
void Supervisor::stop_next() {
  while (!stages_.empty() && stage_ended()) {
    stages_.pop_back();
  }
  if (stages_.empty()) {
    if (stopped_) {
      std::exchange(stopped_, nullptr)();
    }
    return;
  }
  signal_stage(SIGTERM);
  lane_.after(kill_after, scope_.wrap([this, role = stages_.back()] {
    if (!stages_.empty() && stages_.back() == role) {
      signal_stage(SIGKILL);
    }
  }));
}

void Supervisor::signal_stage(int number) {
  for (const auto& child : children_) {
    if (child->plan->role == stages_.back() && child->id.pid != 0) {
      const Status sent = processes_.signal(child->id, number);
      (void)sent.has_value();  // it may have ended a moment ago: the watch tells
    }
  }
}

}  // namespace synod::cli
