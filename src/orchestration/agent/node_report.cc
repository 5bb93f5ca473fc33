// What the agent tells of itself: SUBSCRIBE, usage, pressure.
#include <algorithm>
#include <set>

#include "orchestration/agent/model/convert.h"
#include "orchestration/agent/model/node_labels.h"
#include "orchestration/agent/node_parts.h"
#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/internal.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/resources/features.h"
#include "orchestration/resources/operations.h"
#include "orchestration/translate/attributes.h"
#include "orchestration/translate/resources.h"
#include "orchestration/translate/task_state.h"
#include "platform/access/limits.h"
#include "platform/ports/submit.h"

namespace synod::agent {

namespace {

namespace v1 = ::mesos::v1;
using mesos::internal::AgentCall;

double in_seconds(Duration duration) { return static_cast<double>(duration.nanos()) / 1e9; }

bool may_be_root(const core::Executor* executor) {
  const auto walls = access::walls_from(executor == nullptr ? "" : executor->spec.walls);
  return !walls || walls->root;
}

}  // namespace

Result<resources::Resources> Node::total() const {
  mesos::internal::MasterEvent::Keep kept;
  SYNOD_TRY(mesos::decode_protobuf(core_->kept().resources, kept));
  SYNOD_TRY_ASSIGN(const resources::Resources made, translate::resources_from(kept.resources()));
  return resources::with_kept(given_, made);
}

v1::AgentInfo Node::agent_info() const {
  v1::AgentInfo info;
  info.set_hostname(hostname_);
  info.set_port(advertised_.port);
  if (!core_->agent_id().empty()) {
    info.mutable_id()->set_value(core_->agent_id());
  }
  translate::append_resources(total().value_or(given_), translate::Format::post_refinement,
                              *info.mutable_resources());
  translate::append_attributes(with_labels(attributes_, missing_features_),
                               *info.mutable_attributes());
  if (!options_.region.empty()) {
    auto& domain = *info.mutable_domain()->mutable_fault_domain();
    domain.mutable_region()->set_name(options_.region);
    domain.mutable_zone()->set_name(options_.zone);
  }
  return info;
}

void Node::change_labels(std::string_view changes, const std::function<void(const Status&)>& done) {
  const resources::Attributes of_flags =
      resources::parse_attributes(options_.attributes).value_or({});
  const auto changed = changed_labels(labels_, changes, of_flags);
  if (!changed) {
    return done(changed.error());
  }
  labels_ = *changed;
  ports::submit(
      ports_.lane, ports_.files_lane,
      [disk = &ports_.disk, path = node_labels_file(options_.work_dir),
       text = resources::to_string(labels_)] {
        return ports::write_file_atomically(*disk, path, text);
      },
      scope_.wrap([this, done, all = with_labels(of_flags, labels_)](const Status& written) {
        done(written);
        if (written && std::exchange(attributes_, all) != all && master_) {
          step(core::MasterDetected{});  // masters learn attributes from a registration
        }
      }));
}

void Node::subscribe() {
  if (!master_) {
    return;
  }
  AgentCall call;
  auto* message = call.mutable_subscribe();
  *message->mutable_agent_info() = agent_info();
  // The amount is fixed, so it is part of the total that masters of every release book.
  translate::append_resources(options_.oversubscription.revocable,
                              translate::Format::post_refinement,
                              *message->mutable_agent_info()->mutable_resources());
  message->set_ip(advertised_.host);
  message->set_boot_id(boot_id_);
  message->set_pid(static_cast<std::uint64_t>(ports_.processes.self().pid));
  if (!options_.is_root || !options_.switch_user) {
    message->set_one_user(options_.own_user);
  }
  message->set_task_hardening(true);  // for masters of 0.8.0
  if (core_->master()) {
    set_identity(*core_->master(), message->mutable_highest_seen());
  }
  const core::Pressure& pressure = core_->pressure();
  message->set_accepts_tasks(!pressure.any());
  if (pressure.any()) {
    message->set_why_not(pressure.reason);
  }
  for (const auto type :
       {v1::AgentInfo::Capability::MULTI_ROLE, v1::AgentInfo::Capability::HIERARCHICAL_ROLE,
        v1::AgentInfo::Capability::RESERVATION_REFINEMENT}) {
    message->add_capabilities()->set_type(type);
  }
  const std::string& agent_id = core_->agent_id();
  std::set<core::ExecutorKey> commands;
  std::set<core::ContainerId> groups;
  for (const auto& [key, executor] : core_->executors()) {
    const std::optional<core::Group>& group = executor.spec.group;
    if (executor.spec.kind == core::ExecutorKind::command && !group) {
      commands.insert(key);
      continue;  // made up here; no business of the master's
    }
    if (group && !groups.insert(group->container).second) {
      continue;  // one for all its tasks
    }
    auto* told = message->add_executors();
    told->mutable_framework_id()->set_value(key.framework);
    told->mutable_info()->ParsePartialFromString(executor.spec.info);
    told->mutable_container_id()->set_value(
        to_string(group ? group->container : executor.container));
  }
  for (const auto& [key, task] : core_->tasks()) {
    // The name of a command's executor is its task's.
    const bool command = commands.contains(core::ExecutorKey{key.framework, task.executor}) ||
                         task.executor == key.task;
    if (!agent_id.empty()) {
      *message->add_tasks() = task_message(task, command, agent_id);
    }
    if (!task.updates.empty()) {
      auto* update = message->add_unacknowledged();
      update->mutable_framework_id()->set_value(key.framework);
      *update->mutable_status() =
          status_from(task.updates.front().update, key, task.executor, agent_id);
      update->set_latest_state(translate::message_of(task.state));
    }
  }
  for (const auto& [id, framework] : core_->frameworks()) {
    message->add_frameworks()->ParsePartialFromString(framework.info);
  }
  link_->connect(*master_, call);
}

void Node::on_executor_message(const core::ExecutorKey& key, const std::string& data) {
  AgentCall call;
  call.set_type(AgentCall::MESSAGE);
  call.mutable_message()->mutable_framework_id()->set_value(key.framework);
  call.mutable_message()->mutable_executor_id()->set_value(key.executor);
  call.mutable_message()->set_data(data);
  link_->send(std::move(call));
}

void Node::measure_later() {
  measure_timer_ =
      ports_.lane.after(options_.measure_interval, scope_.wrap([this] { measure_now(); }));
}

void Node::measure_now() {
  auto what = std::make_shared<ToMeasure>();
  what->work_dir = options_.work_dir;
  const bool is_usage_due =
      ports_.lane.now() - usage_at_ >= usage_interval(core_->executors().size());
  usage_at_ = is_usage_due ? ports_.lane.now() : usage_at_;
  for (const auto& [key, executor] : core_->executors()) {
    if (!is_usage_due || !executor.process) {
      continue;
    }
    const auto cgroups = containerizer::plan_destruction(
        launcher_->options().cgroups,
        cgroup_name(sandbox_key(core_->agent_id(), executor.spec, executor.container)));
    // Of version 1's hierarchies, that of the memory controller comes last.
    ToMeasure::OfExecutor one{key,
                              ports::ProcessId{executor.process->pid, executor.process->start_time},
                              {},
                              cgroups.directories.empty() ? "" : cgroups.directories.back()};
    for (const core::TaskKey& name : executor.tasks) {
      const core::Task& task = core_->tasks().at(name);
      if (task.process != 0 && !is_terminal(task.state)) {
        one.commands.push_back(task.process);
      }
    }
    what->executors.push_back(std::move(one));
  }
  auto back = scope_.wrap([this, is_usage_due](Measured result) {
    result.executors_at = is_usage_due ? ports_.lane.wall() : last_.executors_at;
    if (!is_usage_due) {
      result.executors = std::move(last_.executors);
    }
    measured(std::move(result));
    warden_->look(is_usage_due);
  });
  ports::submit(
      ports_.lane, ports_.files_lane,
      [what, host = &ports_.host, processes = &ports_.processes] {
        return measure(*host, *processes, *what);
      },
      back);
}

void Node::measured(Measured result) {
  before_ = std::move(last_);
  last_ = std::move(result);
  last_.at = ports_.lane.now();
  if (last_.disk) {
    why_disk_low_ = why_full(*last_.disk, options_.disk_reserve_bytes);
    images_->on_space(*last_.disk);
    artifacts_->measure(!why_disk_low_.empty());
    sandboxes_->on_space(*last_.disk, !why_disk_low_.empty());
  }
  load_watch_->look();
  set_pressure();
  if (options_.is_root) {
    advertise_features();
  }
  if (core_->registered() && last_.at - reported_at_ >= options_.report_interval) {
    send_usage();
  }
  measure_later();
}

void Node::advertise_features() {
  constexpr Duration retry_interval = Duration::seconds(60);
  constexpr std::size_t reason_size_max = 200;
  // A trial that fails on a full disk says nothing about the node.
  if (!why_disk_low_.empty()) {
    features_tried_at_.reset();
    return;
  }
  if (!features_tried_at_ || last_.at - *features_tried_at_ >= retry_interval) {
    features_tried_at_ = last_.at;
    images_->repeat_failed_trial();
    networks_->repeat_failed_trial();
  }
  if (images_->is_on_trial()) {
    return;
  }
  resources::Attributes missing;
  for (const auto& [name, reason] : {std::pair(resources::missing_images, images_->why_not()),
                                     {resources::missing_bridge, networks_->why_not()}}) {
    if (!reason.empty()) {
      missing.push_back({name, reason.substr(0, reason_size_max)});
    }
  }
  // Reasons may differ from trial to trial, which is not worth a registration.
  constexpr auto by_name = &resources::Attribute::name;
  if (!std::ranges::equal(missing, missing_features_, {}, by_name, by_name)) {
    missing_features_ = std::move(missing);
    if (master_) {
      step(core::MasterDetected{});
    }
  }
}

void Node::set_pressure() {
  if (!core_->recovered()) {
    return;
  }
  core::Pressure pressure;
  if (machine_stops_) {
    pressure.reason = "its machine is shutting down";
  } else if (journal_full_) {
    pressure.reason = "the disk of --work_dir is full";
  } else if (!why_disk_low_.empty()) {
    pressure.reason = why_disk_low_;
  }
  if (!(pressure == core_->pressure())) {
    step(core::PressureChanged{pressure});
  }
}

std::string Node::progress_of(const core::Task& task) const {
  if (!task.container || is_terminal(task.state)) {
    return "";
  }
  const std::string progress = launcher_->progress(*task.container);
  return progress.empty() ? warden_->told_of(*task.container) : progress;
}

void Node::send_usage() {
  reported_at_ = ports_.lane.now();
  AgentCall call;
  call.set_type(AgentCall::USAGE);
  auto* usage = call.mutable_usage();
  usage->set_accepts_tasks(!core_->pressure().any());
  if (core_->pressure().any()) {
    usage->set_why_not(core_->pressure().reason);
  }
  auto* machine = usage->mutable_machine();
  machine->set_cpus(static_cast<std::uint32_t>((ports_.host.cpus_milli() + 999) / 1000));
  machine->set_mem_total_bytes(ports_.host.memory_bytes());
  if (last_.machine) {
    machine->set_mem_available_bytes(last_.machine->memory_available_bytes);
    machine->set_load_1m_permille(
        static_cast<std::uint64_t>(std::max(last_.machine->load_one_minute, 0.0) * 1000));
    const std::int64_t span = (last_.at - before_.at).nanos();
    if (before_.machine && span > 0) {
      const std::int64_t busy = (last_.machine->cpu_busy - before_.machine->cpu_busy).nanos();
      machine->set_cpu_busy_permille(static_cast<std::uint64_t>(std::max<std::int64_t>(busy, 0)) *
                                     1000 / static_cast<std::uint64_t>(span));
    }
  }
  if (last_.disk) {
    machine->set_disk_total_bytes(last_.disk->total_bytes);
    machine->set_disk_free_bytes(last_.disk->available_bytes);
  }
  for (const auto& [key, of] : last_.executors) {
    if (!core_->executors().contains(key)) {
      continue;
    }
    auto* told = usage->add_executors();
    told->mutable_framework_id()->set_value(key.framework);
    told->mutable_executor_id()->set_value(key.executor);
    auto* statistics = told->mutable_statistics();
    statistics->set_timestamp(static_cast<double>(last_.executors_at.millis) / 1000.0);
    statistics->set_cpus_user_time_secs(in_seconds(of.cpu_user));
    statistics->set_cpus_system_time_secs(in_seconds(of.cpu_system));
    statistics->set_mem_rss_bytes(of.memory_bytes);
    statistics->set_processes(static_cast<std::uint32_t>(of.processes));
  }
  for (const auto& [key, task] : core_->tasks()) {
    if (task.process != 0 && !is_terminal(task.state)) {
      auto* told = usage->add_tasks();
      told->mutable_framework_id()->set_value(key.framework);
      told->mutable_task_id()->set_value(key.task);
      told->set_pid(static_cast<std::uint64_t>(task.process));
      told->set_may_be_root(options_.is_root && task.container &&
                            may_be_root(core_->find(*task.container)));
    }
    if (const std::string progress = progress_of(task); !progress.empty()) {
      auto* told = usage->add_launches();
      told->mutable_framework_id()->set_value(key.framework);
      told->mutable_task_id()->set_value(key.task);
      told->set_progress(progress);
    }
  }
  link_->send(std::move(call));
}

}  // namespace synod::agent
