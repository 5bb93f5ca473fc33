#include "orchestration/executor/node.h"

#include <algorithm>
#include <set>

#include "orchestration/executor/command_spec.h"
#include "orchestration/executor/end_record.h"
#include "orchestration/executor/image_exec.h"
#include "orchestration/executor/restore_guard.h"
#include "orchestration/mesos/check_address.h"
#include "orchestration/mesos/last_line.h"
#include "orchestration/mesos/lease.h"
#include "orchestration/mesos/no_check.h"
#include "orchestration/mesos/probe_labels.h"
#include "orchestration/mesos/shutdown_grace.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/executor.pb.h"
#include "orchestration/mesos/volume_labels.h"
#include "platform/base/text/strings.h"
#include "platform/ports/entropy.h"

namespace synod::executor {

namespace {

namespace v1 = ::mesos::v1;

std::string words_of(const ports::ExitStatus& status) {
  if (status.code) {
    return "Command exited with status " + std::to_string(*status.code);
  }
  if (status.signal) {
    return "Command terminated with signal " + ports::signal_name(*status.signal);
  }
  return "Command exited with an unknown status";
}

Duration grace_of(const v1::KillPolicy& policy, Duration otherwise) {
  return policy.has_grace_period()
             ? Duration::nanos(std::max<std::int64_t>(policy.grace_period().nanoseconds(), 0))
             : otherwise;
}

constexpr Duration kill_grace = Duration::seconds(3);
constexpr Duration terminated_wait = Duration::seconds(1);
constexpr Duration taken_within = Duration::millis(50);
// Also spares a task that is up by then the report of its first, refused, connections.
constexpr Duration probe_report_delay = Duration::seconds(1);
constexpr Duration files_timeout = Duration::seconds(60);
constexpr char init_pid_file[] = "init-step";  // in the bundle

// Of a shared network: once for each port, wherever that listens.
void tell_ports(const Options& options, v1::NetworkInfo& network) {
  std::set<std::pair<std::uint16_t, bool>> told;
  for (const auto* ports : {&options.ports, &options.shared_ports}) {
    for (const ports::MappedPort& port : *ports) {
      if (told.emplace(port.at.port, port.is_udp).second) {
        auto& mapping = *network.add_port_mappings();
        mapping.set_host_port(port.at.port);
        mapping.set_container_port(port.inside);
        mapping.set_protocol(port.is_udp ? "udp" : "tcp");
      }
    }
  }
}

}  // namespace

Node::Node(const Options& options, ports::Lane& lane, ports::Network& network,
           ports::DatagramNetwork& datagrams, ports::Disk& disk, ports::Processes& processes,
           std::function<void(int)> finished)
    : options_(options),
      lane_(lane),
      network_(network),
      disk_(disk),
      processes_(processes),
      finished_(std::move(finished)),
      link_(options.link, lane, network, disk,
            AgentLinkHandler{[this](const v1::executor::Event& event) { on_event(event); },
                             [this](const std::string& reason) {
                               lane_.log().error("executor", "shutting down: {}", reason);
                               link_gone_ = true;
                               shutdown();
                             }}),
      output_(options.output, lane, disk, processes),
      mapped_ports_(lane, network, datagrams, options.redirect_ports,
                    [this](const std::string& warning) { output_.complain(warning); }) {}

Node::~Node() {
  lane_.cancel(kill_timer_);
  lane_.cancel(overtime_timer_);
  lane_.cancel(lease_timer_);
}

void Node::start() { link_.start(); }

void Node::on_event(const v1::executor::Event& event) {
  switch (event.type()) {
    case v1::executor::Event::SUBSCRIBED:
      restarter_.give_up();  // its question is lost
      for (const auto& capability : event.subscribed().framework_info().capabilities()) {
        wants_killing_ = wants_killing_ ||
                         capability.type() == v1::FrameworkInfo::Capability::TASK_KILLING_STATE;
      }
      break;
    case v1::executor::Event::LAUNCH: launch(event.launch().task()); break;
    case v1::executor::Event::KILL:
      if (task_ != nullptr && event.kill().task_id().value() == task_->task_id().value()) {
        must_end_ = true;
        kill(grace_of(event.kill().kill_policy(), grace_of(task_->kill_policy(), kill_grace)));
      }
      break;
    case v1::executor::Event::MESSAGE:
      renew_lease(event.message().data());
      restarter_.on_message(event.message().data());
      break;
    case v1::executor::Event::ACKNOWLEDGED: finish_when_settled(); break;
    case v1::executor::Event::SHUTDOWN: shutdown(); break;
    default: break;
  }
}

void Node::launch(const v1::TaskInfo& task) {
  if (task_ != nullptr) {
    if (task_->task_id().value() != task.task_id().value()) {
      lane_.log().error("executor", "ignored a second task {}", task.task_id().value());
    }
    return;
  }
  task_ = std::make_unique<v1::TaskInfo>(task);
  link_.hold_task(task);
  setup_ =
      mesos::setup_of(task.command()).value_or(mesos::TaskSetup());  // the agent has checked it
  if (!setup_.stop_signal.empty()) {
    options_.image.stop_signal = signal_from(setup_.stop_signal);
  }
  if (!options_.image_check.empty()) {
    task_->mutable_health_check()->ParsePartialFromString(options_.image_check);
  }
  if (task.has_check()) {
    check_status_ = std::make_unique<v1::CheckStatusInfo>(no_result(task.check()));
  }
  send(v1::TASK_STARTING, "");
  output_.open();
  watch_lease();
  if (!lease_expired_.empty()) {
    return end(v1::TASK_KILLED, lease_expired_, ports::ExitStatus{});
  }
  if (!options_.cannot_start.empty()) {
    return end(v1::TASK_FAILED, "Failed to start the command: " + options_.cannot_start,
               ports::ExitStatus{});
  }
  if (!options_.image.bundle.empty()) {
    return launch_in_image();
  }
  if (const Status joined = join_network(); !joined) {
    return end(v1::TASK_FAILED, "Failed to start the command: " + joined.error().message,
               ports::ExitStatus{});
  }
  phase_ = Phase::starting;
  initialize([this] { run_command(); });
}

std::vector<InitSteps::Step> Node::init_steps() {
  std::vector<InitSteps::Step> steps;
  const auto process_of = [this](const std::vector<std::string>& argv) {
    ports::ProcessSpec spec;
    if (in_image_ == nullptr) {
      spec = command_spec(options_, *task_, task_->command());
      spec.argv = argv;
    } else {
      spec.argv = exec_arguments(options_.image, {argv, {}, init_pid_file});
      spec.env = options_.environment;
      spec.directory = options_.image.bundle;
    }
    return spec;
  };
  if (!options_.files_script.empty()) {
    steps.push_back(
        {"Writing its files", process_of({"/bin/sh", "-c", options_.files_script}), files_timeout});
  }
  for (const mesos::InitStep& step : setup_.init_steps) {
    steps.push_back(
        {"Init step " + step.name, process_of(step.argv), step.timeout,
         [this, name = step.name] { send(v1::TASK_STARTING, "running its init step " + name); }});
    if (is_restore_step(step)) {
      const auto container = in_image_ == nullptr
                                 ? Result<ports::ProcessId>(ports::ProcessId())
                                 : process_in(disk_, processes_, options_.image.bundle + "/pid");
      if (container) {  // else the step fails too
        guard_restore_step(step, container->pid, &steps);
      }
    }
  }
  return steps;
}

void Node::initialize(std::function<void()> then) {
  std::vector<InitSteps::Step> steps = init_steps();
  if (steps.empty() || restarter_.restarts() != 0) {  // their files are still there
    return then();
  }
  init_ = std::make_unique<InitSteps>(
      std::move(steps), output_, lane_, processes_,
      [this](ports::ProcessId process, int number) { signal_step(process, number); },
      [this, then = std::move(then)](const std::string& failure, const ports::ExitStatus& status) {
        if (failure.empty()) {
          return then();
        }
        end(kill_asked_ ? v1::TASK_KILLED : v1::TASK_FAILED,
            lease_expired_.empty() ? failure : lease_expired_, status);
      });
  if (kill_asked_) {
    init_->stop(*kill_asked_);
  }
}

// In an image `process` is the runtime, which passes on what it can catch.
void Node::signal_step(ports::ProcessId process, int number) {
  if (in_image_ == nullptr) {
    static_cast<void>(processes_.signal_group(process, number));
  } else if (number == ports::signal_kill) {
    end_exec(lane_, disk_, processes_, process, options_.image.bundle + "/" + init_pid_file);
  } else {
    static_cast<void>(processes_.signal(process, number));
  }
}

void Node::run_command() {
  ports::ProcessSpec spec = command_spec(options_, *task_, task_->command());
  output_.connect(spec);
  auto child = processes_.spawn(lane_, spec);
  if (!child) {
    end(v1::TASK_FAILED, "Failed to start the command: " + child.error().message,
        ports::ExitStatus{});
    return;
  }
  child_ = std::move(*child);
  output_.take(*child_);
  watch_ =
      processes_.watch(lane_, child_->id(),
                       scope_.wrap([this](const ports::ExitStatus& status) { on_exit(status); }));
  on_running(child_->id());
}

void Node::renew_lease(const std::string& message) {
  if (task_ != nullptr) {
    watch_lease();  // after a pause this may come before the timer
  }
  if (const auto start = mesos::start_in_renewal(message)) {
    master_heard_ = std::min(*start, lane_.now());
  }
}

void Node::watch_lease() {
  lane_.cancel(lease_timer_);
  const auto lease = mesos::lease_of(*task_);
  if (!lease || phase_ == Phase::ended || !lease_expired_.empty()) {
    return;
  }
  if (master_heard_ && lane_.now() < *master_heard_ + *lease) {
    lease_timer_ =
        lane_.after(*master_heard_ + *lease - lane_.now(), scope_.wrap([this] { watch_lease(); }));
    return;
  }
  lease_expired_ = "Stopped because its node had no contact with a master for " +
                   std::to_string(lease->seconds()) + " s";
  lane_.log().warning("executor", "{}", lease_expired_);
  // The grace period began when the lease expired, however late that is noticed.
  const Duration late = master_heard_ ? lane_.now() - (*master_heard_ + *lease) : Duration();
  kill(std::max(grace_of(task_->kill_policy(), kill_grace) - late, Duration()));
}

void Node::launch_in_image() {
  phase_ = Phase::starting;
  in_image_ = std::make_unique<ImageCommand>(
      options_.image, output_, options_.environment, lane_, disk_, processes_,
      ImageCommandHandler{[this](const std::string& address) { return on_connected(address); },
                          [this](ports::ProcessId command) { on_running(command); },
                          [this](const std::string& why) {
                            end(kill_asked_ ? v1::TASK_KILLED : v1::TASK_FAILED,
                                "Failed to start the container: " + why, ports::ExitStatus{});
                          },
                          [this](const ports::ExitStatus& status) { on_exit(status); },
                          [this](std::function<void()> start) { initialize(std::move(start)); }});
  restarter_.restarts() == 0 ? in_image_->start() : in_image_->start_again(address_);
}

Status Node::on_connected(const std::string& address) {
  if (restarter_.restarts() != 0) {  // its ports are still open
    return address == address_ ? Status() : Error{ErrorCode::busy, "its address is taken"};
  }
  address_ = address;
  if (const Status opened = mapped_ports_.open(options_.ports, address); !opened) {
    for (const ports::MappedPort& port : options_.ports) {
      if (std::string why = options_.server_in_the_way ? options_.server_in_the_way(port) : "";
          !why.empty()) {
        return Error{opened.error().code, std::move(why)};
      }
    }
    return opened;
  }
  for (const ports::MappedPort& port : options_.shared_ports) {
    mapped_ports_.open_when_free(port, address);
  }
  return {};
}

// Of a task without an image; a container is led there by its runtime.
Status Node::join_network() {
  if (options_.network_file.empty()) {
    return {};
  }
  SYNOD_TRY_ASSIGN(std::string address,
                   ports::read_file(disk_, options_.network_directory + "/address", 64));
  address.erase(std::min(address.find('\n'), address.size()));
  return on_connected(address);
}

void Node::on_running(ports::ProcessId command) {
  command_ = command;
  phase_ = Phase::running;
  lane_.log().info("executor", "task {} runs as pid {}", task_->task_id().value(), command.pid);
  send(v1::TASK_RUNNING, restart_note_);
  if (task_->has_max_completion_time()) {
    overtime_timer_ = lane_.after(Duration::nanos(task_->max_completion_time().nanoseconds()),
                                  scope_.wrap([this] {
                                    overtime_ = true;
                                    kill_now();
                                  }));
  }
  start_checks();
  if (kill_asked_) {
    kill(*kill_asked_);
  }
}

// A command gets it with all its children; of a container the first process, which passes on what
// it likes and takes the others along at its end.
Status Node::signal(int number) {
  const int sent = number == ports::signal_terminate ? options_.image.stop_signal : number;
  return in_image_ == nullptr ? processes_.signal_group(*command_, sent)
                              : processes_.signal(*command_, sent);
}

void Node::kill(Duration grace) {
  restarter_.give_up();
  if (phase_ == Phase::starting) {
    kill_asked_ = std::min(grace, kill_asked_.value_or(grace));
    if (init_ != nullptr) {
      init_->stop(grace);
    }
  }
  if (phase_ != Phase::running) {
    return;
  }
  const Instant deadline = lane_.now() + grace;
  if (kill_deadline_ && *kill_deadline_ <= deadline) {
    return;
  }
  kill_deadline_ = deadline;
  if (!killed_) {
    killed_ = true;
    stop_checks();
    if (wants_killing_) {
      send(v1::TASK_KILLING, "");
    }
    hand_over_and_stop(grace);
  }
  lane_.cancel(kill_timer_);
  kill_timer_ = lane_.after(grace, scope_.wrap([this] { kill_now(); }));
}

// Before a planned stop, a primary may use half of its grace period to hand over.
void Node::hand_over_and_stop(Duration grace) {
  const auto stop = [this] {
    if (const Status sent = signal(ports::signal_terminate); !sent) {
      lane_.log().info("executor", "SIGTERM: {}", to_string(sent.error()));
    }
  };
  const auto& labels = task_->labels().labels();
  const auto label = std::ranges::find(labels, "primary.handover-command", &v1::Label::key);
  if (label == labels.end() || primary_since_ms_ == 0 || !unhealthy_.empty() ||
      !lease_expired_.empty()) {
    return stop();
  }
  const auto end = [this, stop] {
    if (std::exchange(handover_, nullptr) != nullptr && phase_ == Phase::running) {
      stop();
    }
  };
  v1::CommandInfo command;
  command.set_value(label->value());
  handover_ = ask_by(command, "handover")([this, end](const Answer& answer) {
    lane_.log().info("executor", "the handover command has ended: {}", answer.words);
    lane_.post(scope_.wrap(end));
  });
  lane_.after(grace / 2, scope_.wrap(end));
}

void Node::kill_now() {
  if (phase_ == Phase::running) {
    if (const Status sent = signal(ports::signal_kill); !sent) {
      lane_.log().info("executor", "SIGKILL: {}", to_string(sent.error()));
    }
  }
}

void Node::shutdown() {
  must_end_ = true;
  switch (phase_) {
    case Phase::waiting: finish(0); return;
    case Phase::starting:
    case Phase::exited:
    case Phase::running:
      kill(
          std::max(options_.shutdown_grace - mesos::shutdown_reserve, options_.shutdown_grace / 2));
      return;
    case Phase::ended: finish_when_settled(); return;
  }
}

void Node::terminate() {
  is_terminated_ = true;
  shutdown();
}

// What it left running may write on, and is ended with us.
void Node::on_exit(const ports::ExitStatus& status) {
  output_.settle([this, status] {
    const auto policy = mesos::local_restart_of(*task_);
    if (!policy || must_end_ || task_->has_max_completion_time() || !lease_expired_.empty() ||
        (status.code == 0 && !killed_ && !policy->after_success)) {
      return ended(status);
    }
    phase_ = Phase::exited;
    stop_checks();
    lane_.cancel(kill_timer_);
    restarter_.on_exit(*policy,
                       {[this] { return link_.send_message(mesos::master_question); },
                        [this] { return kill_leftovers(); }, [this, status] { restart(status); },
                        [this, status] { ended(status); }});
  });
}

bool Node::kill_leftovers() {
  static_cast<void>(signal(ports::signal_kill));
  bool has_any = false;
  for (const auto& process : processes_.find_by_environment("MESOS_SANDBOX", options_.sandbox)) {
    if (process.id.pid != processes_.self().pid) {
      has_any = true;
      static_cast<void>(processes_.signal(process.id, ports::signal_kill));
    }
  }
  // A daemon may have left its process group and overwritten its environment.
  for (const std::int64_t pid :
       options_.cgroup_members ? options_.cgroup_members() : std::vector<std::int64_t>()) {
    if (const auto id = processes_.find(pid); id && processes_.alive(*id)) {
      has_any = true;
      static_cast<void>(processes_.signal(*id, ports::signal_kill));
    }
  }
  return has_any;
}

void Node::restart(const ports::ExitStatus& status) {
  restart_note_ = "Restart " + std::to_string(restarter_.restarts()) +
                  " by its node, which reached no master: " + words_of(status);
  output_.complain("synod: " + restart_note_);
  phase_ = Phase::starting;
  init_.reset();
  killed_ = false;
  kill_deadline_.reset();
  unhealthy_.clear();
  healthy_ = healthy_ ? std::optional(false) : std::nullopt;
  primary_since_ms_ = 0;
  in_image_ == nullptr ? run_command() : launch_in_image();
}

void Node::ended(const ports::ExitStatus& status) {
  std::string message = words_of(status);
  v1::TaskState state = status.code == 0 ? v1::TASK_FINISHED : v1::TASK_FAILED;
  if (overtime_) {
    state = v1::TASK_FAILED;
    message = "Exceeded its max_completion_time: " + message;
  } else if (!lease_expired_.empty()) {
    state = v1::TASK_KILLED;
    message = lease_expired_;
  } else if (killed_) {
    state = v1::TASK_KILLED;
    message = unhealthy_.empty() ? message : unhealthy_ + ": " + message;
  }
  end(state, message, status);
}

void Node::end(v1::TaskState state, const std::string& message, const ports::ExitStatus& status) {
  v1::TaskStatus last = make_status(state, message);
  if (state == v1::TASK_FAILED) {
    mesos::set_last_lines(output_.last_lines(volume_warning(options_.image)), &last);
  }
  phase_ = Phase::ended;
  stop_checks();
  lane_.cancel(kill_timer_);
  lane_.cancel(overtime_timer_);
  lane_.log().info("executor", "{}", message);
  // X1. If the disk refuses, telling is all that is left.
  if (const Status written = write_end_record(disk_, options_.state_directory, status, &last);
      !written) {
    lane_.log().error("executor", "cannot write the exit status to disk: {}",
                      to_string(written.error()));
  }
  mapped_ports_.withdraw();
  link_.send(last);
  // An agent that is there takes it within milliseconds, and we are gone by then.
  lane_.after(taken_within, scope_.wrap([this] { keep_names(disk_, options_.state_directory); }));
  finish_when_settled();
}

void Node::send(v1::TaskState state, const std::string& message) {
  link_.send(make_status(state, message));
}

v1::TaskStatus Node::make_status(v1::TaskState state, const std::string& message) {
  v1::TaskStatus status;
  *status.mutable_task_id() = task_->task_id();
  status.mutable_executor_id()->set_value(options_.link.executor_id);
  status.set_state(state);
  status.set_source(v1::TaskStatus::SOURCE_EXECUTOR);
  if (!message.empty()) {
    status.set_message(message);
  }
  if (overtime_ && state == v1::TASK_FAILED) {
    status.set_reason(v1::TaskStatus::REASON_MAX_COMPLETION_TIME_REACHED);
  }
  status.set_timestamp(static_cast<double>(lane_.wall().millis) / 1000.0);
  const Uuid uuid = lane_.entropy().uuid();
  status.set_uuid(std::string(uuid.bytes.begin(), uuid.bytes.end()));
  if (check_status_ != nullptr) {
    *status.mutable_check_status() = *check_status_;
  }
  if (healthy_ && (state == v1::TASK_RUNNING || !unhealthy_.empty())) {
    status.set_healthy(*healthy_);
  }
  if (!setup_.primary_check.empty()) {
    mesos::set_primary_since(primary_since_ms_, &status);
  }
  if (!probe_failure_.empty()) {
    mesos::set_probe_result(probe_failure_, &status);
  } else if (status.healthy() && !options_.image_check.empty() && !task_->has_check() &&
             !task_->health_check().has_type() && mesos::health_checks_of(*task_).size() == 1) {
    mesos::set_probe_result(mesos::no_check_result, &status);
  }
  if (command_) {
    // The task's pid is the command's.
    status.mutable_container_status()->set_executor_pid(static_cast<std::uint32_t>(command_->pid));
  }
  describe_container(status);
  if (!options_.image.kept_volumes.empty()) {
    mesos::report_volumes(options_.image.kept_volumes, &status);
  }
  return status;
}

// Of the machine's own network the agent tells. One without any has an entry without an address.
void Node::describe_container(v1::TaskStatus& status) const {
  if (options_.network.empty() || (address_.empty() && options_.network != "none")) {
    return;
  }
  v1::NetworkInfo& network = *status.mutable_container_status()->add_network_infos();
  if (!address_.empty()) {
    network.add_ip_addresses()->set_ip_address(address_);
  }
  if (!options_.image.exposed.empty()) {
    v1::Label& label = *network.mutable_labels()->add_labels();
    label.set_key("exposed");
    label.set_value(options_.image.exposed);
  }
  const auto tell = [&network](const auto& mappings) {
    for (const auto& mapping : mappings) {
      auto& told = *network.add_port_mappings();
      told.set_host_port(mapping.host_port());
      told.set_container_port(mapping.container_port());
      told.set_protocol(text::equals_ignoring_case(mapping.protocol(), "udp") ? "udp" : "tcp");
    }
  };
  tell(task_->container().docker().port_mappings());
  for (const v1::NetworkInfo& wish : task_->container().network_infos()) {
    tell(wish.port_mappings());
  }
  if (!options_.network_file.empty() && network.port_mappings_size() == 0) {
    tell_ports(options_, network);
  }
}

void Node::start_checks() {
  if (!task_->has_health_check() && !task_->has_check() && setup_.primary_check.empty()) {
    return;
  }
  std::string address = address_;
  if (address.empty() && std::ranges::any_of(task_->labels().labels(), [](const v1::Label& label) {
        return label.key() == mesos::check_agent_address_label;
      })) {
    address = link_.endpoint().host;
  }
  checks_ = std::make_unique<Checks>(
      *task_,
      CheckPlace{lane_, network_, address,
                 [this](const v1::CommandInfo& command) { return ask_by(command, "check"); }},
      CheckHandler{[this](const Health::Verdict& verdict, const std::string& why) {
                     on_health(verdict, why);
                   },
                   [this](const v1::CheckStatusInfo& result) { on_check(result); },
                   [this](const std::string& failure) {
                     probe_failure_ = failure;
                     if (failure != reported_probe_failure_ &&
                         !std::exchange(is_probe_report_due_, true)) {
                       lane_.after(probe_report_delay, scope_.wrap([this] { report_probe(); }));
                     }
                   }});
  if (v1::HealthCheck check;
      !setup_.primary_check.empty() && check.ParseFromString(setup_.primary_check)) {
    checks_->add_primary_check(
        check,
        {lane_, network_, address,
         [this](const v1::CommandInfo& command) { return ask_by(command, "primary-check"); }},
        [this](bool passes) { on_primary(passes); });
  }
}

void Node::on_primary(bool passes) {
  if (phase_ == Phase::running && !killed_ && passes != (primary_since_ms_ != 0)) {
    primary_since_ms_ = passes ? lane_.wall().millis : 0;
    v1::TaskStatus status = make_status(v1::TASK_RUNNING, "");
    status.set_reason(v1::TaskStatus::REASON_TASK_CHECK_STATUS_UPDATED);
    link_.send(status);
  }
}

// On a later turn: it may be the one that speaks.
void Node::stop_checks() {
  if (checks_ != nullptr) {
    lane_.after(Duration(), [stopped = std::move(checks_)] {});
  }
}

// What it prints is nobody's; its complaints stand beside the task's own. As under Docker, they are
// not in the log of a Compose container: a file has those of the last check.
Ask Node::ask_by(const v1::CommandInfo& command, const char* pid_file) {
  using Kind = ports::Descriptor::Kind;
  const std::vector<ports::Descriptor> descriptors = {
      {2, Kind::append_file, options_.sandbox + "/stderr"}};
  if (in_image_ == nullptr) {
    ports::ProcessSpec spec = command_spec(options_, *task_, command);
    spec.descriptors = descriptors;
    return ask_by_command(lane_, processes_, spec);
  }
  ImageExec exec;
  exec.argv = argv_of(command);
  exec.pid_file = pid_file;
  for (const auto& variable : command.environment().variables()) {
    exec.environment[variable.name()] = variable.value();
  }
  ports::ProcessSpec runtime;
  runtime.env = options_.environment;
  runtime.descriptors = descriptors;
  if (!std::ranges::contains(task_->labels().labels(), "compose.project", &v1::Label::key)) {
    return ask_in_image(lane_, disk_, processes_, options_.image, exec, runtime);
  }
  const std::string file = options_.sandbox + "/" + pid_file + ".stderr";
  runtime.descriptors.front().path = file;
  return [this, file, ask = ask_in_image(lane_, disk_, processes_, options_.image, exec, runtime)](
             Answered answered) {
    (void)disk_.remove(file);
    return ask(std::move(answered));
  };
}

void Node::on_health(const Health::Verdict& verdict, const std::string& why) {
  if (phase_ != Phase::running || killed_) {
    return;
  }
  healthy_ = verdict.healthy;
  std::string message;
  if (!verdict.healthy) {
    const std::string count = verdict.failures == 0
                                  ? "in the grace period"
                                  : std::to_string(verdict.failures) + " in a row";
    message = "Health check failed (" + count + "): " + why;
    lane_.log().info("executor", "{}", message);
  }
  send_health(message);
  if (verdict.kill) {
    unhealthy_ = message;
    kill(grace_of(task_->kill_policy(), kill_grace));
  }
}

void Node::report_probe() {
  is_probe_report_due_ = false;
  if (phase_ == Phase::running && !killed_ && probe_failure_ != reported_probe_failure_) {
    send_health("");
  }
}

void Node::send_health(const std::string& message) {
  v1::TaskStatus status = make_status(v1::TASK_RUNNING, message);
  status.set_reason(v1::TaskStatus::REASON_TASK_HEALTH_CHECK_STATUS_UPDATED);
  reported_probe_failure_ = probe_failure_;
  link_.send(status);
}

void Node::on_check(const v1::CheckStatusInfo& result) {
  if (phase_ != Phase::running || killed_) {
    return;
  }
  *check_status_ = result;
  v1::TaskStatus status = make_status(v1::TASK_RUNNING, "");
  status.set_reason(v1::TaskStatus::REASON_TASK_CHECK_STATUS_UPDATED);
  link_.send(status);
}

void Node::finish_when_settled() {
  if (phase_ == Phase::ended && (link_.settled() || link_gone_)) {
    finish(0);
  } else if (phase_ == Phase::ended && is_terminated_) {
    lane_.after(terminated_wait, scope_.wrap([this] { finish(0); }));  // the end is on disk (X1)
  }
}

void Node::finish(int code) {
  if (!finishing_) {
    finishing_ = true;
    lane_.after(Duration(), scope_.wrap([this, code] { finished_(code); }));
  }
}

}  // namespace synod::executor
