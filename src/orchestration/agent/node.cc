#include "orchestration/agent/node.h"

#include <algorithm>

#include "orchestration/agent/disk/disk_guard.h"
#include "orchestration/agent/members/user.h"
#include "orchestration/agent/model/convert.h"
#include "orchestration/agent/node_parts.h"
#include "orchestration/agent/runner/limits.h"
#include "orchestration/agent/runner/task_networks.h"
#include "orchestration/agent/views.h"
#include "orchestration/mesos/internal.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/translate/task_state.h"
#include "platform/base/trace.h"

namespace synod::agent {

namespace {

using mesos::internal::AgentCall;
using mesos::internal::MasterEvent;

// How long the last words to master and disk may take.
constexpr Duration end_patience = Duration::millis(300);

bool changes_tasks(const core::EventBody& event, const core::Effects& effects) {
  return std::holds_alternative<core::ContainerGone>(event) ||
         std::holds_alternative<core::SpawnFailed>(event) ||
         std::ranges::any_of(effects, [](const core::Effect& effect) {
           const auto* persist = std::get_if<core::Persist>(&effect);
           return persist != nullptr &&
                  (std::holds_alternative<core::LaunchIntended>(persist->record) ||
                   std::holds_alternative<core::TaskAdded>(persist->record));
         });
}

}  // namespace

void Node::stop(const std::string& reason) {
  if (core_->recovered()) {
    step(core::StopAsked{reason});
  } else {
    end({});
  }
}

void Node::stop_with_machine() {
  if (!core_->recovered()) {
    return end({});
  }
  machine_stops_ = true;
  set_pressure();  // first, so that no replacement is placed here
  step(core::MachineStopping{});
}

void Node::step(core::EventBody body) {
  core::Effects effects;
  const core::Event event{ports_.lane.now(), ports_.lane.wall(), std::move(body)};
  trace(ports_.lane.log(), "agent", ">", event);
  counters_.take(*core_, event.body);
  core_->step(event, effects);
  if (options_.keep_task_networks && core_->recovered() &&
      (task_networks_ == nullptr || changes_tasks(event.body, effects))) {
    task_networks_ = task_networks_ != nullptr ? task_networks_ : std::make_shared<TaskNetworks>();
    if (auto text = task_networks_->update(*core_)) {
      ports_.journal_lane.post(std::bind_front(options_.keep_task_networks, *std::move(text)));
    }
  }
  for (const core::Effect& effect : effects) {
    trace(ports_.lane.log(), "agent", "<", effect);
    perform(effect);
  }
  arm();
  if (members_ == nullptr && core_->recovered()) {
    keep_members();
  }
}

void Node::perform(const core::Effect& effect) {
  if (const auto* persist = std::get_if<core::Persist>(&effect)) {
    append(*persist);
    history_.take(persist->record);
    counters_.take(persist->record);
    if (const auto* added = std::get_if<core::TaskAdded>(&persist->record)) {
      if (const core::Executor* executor = core_->find(added->container)) {
        warden_->adjust(*executor);
      }
    }
  } else if (const auto* spawn = std::get_if<core::Spawn>(&effect)) {
    Launcher::Group group;
    if (const auto& of = spawn->executor.group) {
      group = {group_limits_of(launcher_->options(), *core_, of->container),
               group_volumes_of(options_.work_dir, *core_, of->container)};
    }
    leases_->watch(spawn->container);
    launcher_->spawn(*spawn, core_->agent_id(), group, disk_guard_->admit(spawn->container),
                     disk_guard_->executor_variables(spawn->container));
  } else if (const auto* release = std::get_if<core::Release>(&effect)) {
    disk_guard_->before_start(release->container,
                              [this, id = release->container] { launcher_->release(id); });
  } else if (const auto* watch = std::get_if<core::Watch>(&effect)) {
    leases_->watch(watch->container);
    launcher_->watch(
        watch->container, watch->process,
        sandbox_key(core_->agent_id(), core_->find(watch->container)->spec, watch->container));
  } else if (const auto* destroy = std::get_if<core::Destroy>(&effect)) {
    launcher_->destroy(destroy->container);
  } else if (const auto* volumes = std::get_if<core::ArrangeVolumes>(&effect)) {
    volumes_->arrange(*volumes);
  } else if (const auto* to_executor = std::get_if<core::ToExecutor>(&effect)) {
    const auto executor = core_->executors().find(to_executor->executor);
    if (std::holds_alternative<core::ExecutorAccepted>(to_executor->body) &&
        executor != core_->executors().end()) {
      launcher_->is_up(executor->second.container);
    }
    executor_api_->perform(*to_executor);
  } else if (std::holds_alternative<core::Subscribe>(effect)) {
    subscribe();
  } else if (const auto* disconnect = std::get_if<core::Disconnect>(&effect)) {
    link_->disconnect(disconnect->reason);
  } else if (const auto* to_master = std::get_if<core::ToMaster>(&effect)) {
    perform_master(*to_master);
  } else if (const auto* note = std::get_if<core::Note>(&effect)) {
    const LogLevel level = note->level == core::NoteLevel::info      ? LogLevel::info
                           : note->level == core::NoteLevel::warning ? LogLevel::warning
                                                                     : LogLevel::error;
    ports_.lane.log().write(level, "agent", note->text);
  } else if (std::holds_alternative<core::Exit>(effect)) {
    if (members_ != nullptr) {
      members_->stop();
    }
    ports_.lane.after(end_patience, scope_.wrap([this] { end({}); }));
  }
}

void Node::on_executor_event(core::EventBody body) {
  const auto* updated = std::get_if<core::ExecutorUpdated>(&body);
  const auto executor =
      updated == nullptr ? core_->executors().end() : core_->executors().find(updated->executor);
  if (executor == core_->executors().end() || !is_terminal(updated->update.state)) {
    return step(std::move(body));
  }
  warden_->look_before(executor->second.container,
                       [this, event = *updated] { step(core::EventBody(event)); });
}

void Node::perform_master(const core::ToMaster& effect) {
  AgentCall call;
  if (const auto* update = std::get_if<core::ForwardUpdate>(&effect.body)) {
    call.set_type(AgentCall::UPDATE);
    auto* message = call.mutable_update()->mutable_update();
    message->mutable_framework_id()->set_value(update->task.framework);
    *message->mutable_status() =
        status_from(update->update, update->task, update->executor, core_->agent_id());
    message->set_latest_state(translate::message_of(update->latest_state));
  } else if (const auto* answer = std::get_if<core::AnswerUnknown>(&effect.body)) {
    call.set_type(AgentCall::UPDATE);
    auto* message = call.mutable_update()->mutable_update();
    message->mutable_framework_id()->set_value(answer->task.framework);
    *message->mutable_status() = status_from(*answer, ports_.lane.wall(), core_->agent_id());
    message->set_latest_state(translate::message_of(answer->state));
  } else if (const auto* pong = std::get_if<core::Pong>(&effect.body)) {
    call.set_type(AgentCall::PONG);
    call.mutable_pong()->set_number(pong->number);
  } else if (const auto* ended = std::get_if<core::ReportExecutorEnded>(&effect.body)) {
    call.set_type(AgentCall::EXECUTOR_EXITED);
    auto* exited = call.mutable_executor_exited();
    exited->mutable_framework_id()->set_value(ended->executor.framework);
    exited->mutable_executor_id()->set_value(ended->executor.executor);
    // As wait() gives it.
    exited->set_status(ended->status.code     ? *ended->status.code << 8
                       : ended->status.signal ? *ended->status.signal
                                              : -1);
  } else if (std::holds_alternative<core::ReportPressure>(effect.body)) {
    send_usage();
    return;
  } else {
    call.set_type(AgentCall::GOODBYE);
  }
  link_->send(std::move(call));
}

void Node::keep_members() {
  MembersOptions options{
      options_.work_dir + "/members", options_.program, boot_id_, {}, launcher_->options().cgroups};
  // By which `synod down` finds what is left of a local cluster.
  if (const auto cluster = options_.executor_environment.find("SYNOD_CLUSTER");
      cluster != options_.executor_environment.end()) {
    options.environment.insert(*cluster);
  }
  members_ = std::make_unique<Members>(
      LauncherPorts{ports_.lane, ports_.files_lane, ports_.disk, ports_.processes}, ports_.network,
      *removal_, std::move(options),
      MembersHandler{
          [this] { return core_->agent_id(); },

          [this](const std::string& framework, const mesos::MemberOrder& order) {
            return user_of_member(*core_, launcher_->options(), framework, order);
          },
          [this](const std::string& framework, const mesos::MemberAnswer& answer) {
            on_executor_message({framework, mesos::members_executor}, mesos::to_text(answer));
          }});
}

void Node::arm() {
  const Instant wake = core_->next_wake();
  if (wake == wake_at_) {
    return;
  }
  ports_.lane.cancel(wake_timer_);
  wake_at_ = wake;
  if (wake == Instant::max()) {
    return;
  }
  wake_timer_ =
      ports_.lane.after(std::max(wake - ports_.lane.now(), Duration()), scope_.wrap([this] {
        wake_at_ = Instant::max();
        step(core::Tick{});
      }));
}

void Node::append(const core::Persist& effect) {
  ports_.journal_lane.post(
      [home = journal_, seq = effect.seq.value(), bytes = core::encode(effect.record)] {
        if (home->writer != nullptr) {
          home->writer->append(seq, bytes);
          if (home->identity != nullptr) {
            home->identity->note(bytes);
            home->identity->write();
          }
        }
      });
}

void Node::on_durable(std::uint64_t seq, bool is_long) {
  step(core::Durable{core::JournalSeq(seq)});
  if (!is_long) {
    compacting_ = false;
    return;
  }
  if (compacting_) {
    return;
  }
  compacting_ = true;
  std::vector<Bytes> records;
  for (const core::Record& record : core_->condensed()) {
    records.push_back(core::encode(record));
  }
  ports_.journal_lane.post([home = journal_, seq = core_->last_seq().value(), records] {
    if (home->writer != nullptr) {
      home->writer->compact(seq, records);
    }
  });
}

void Node::on_master(std::optional<ports::HostPort> master) {
  const bool changed = master != master_;
  // Known again after a while without: the stream that outlived the while is still the right one.
  const bool same = master && master == master_before_ && core_->registered();
  master_ = std::move(master);
  if (master_) {
    master_before_ = master_;
  }
  if (!core_->recovered() || !changed || same) {
    return;
  }
  if (master_) {
    ports_.lane.log().info("agent", "the leading master is {}", to_string(*master_));
    warn_if_unreachable();
    step(core::MasterDetected{});
  } else {
    // The connection, if there is one, may well be good: it ends by itself when it is not.
    ports_.lane.log().info("agent", "no leading master is known");
  }
}

void Node::warn_if_unreachable() {
  const bool master_is_here =
      master_->host == "localhost" || ports::is_loopback({master_->host, master_->port});
  if (ports::is_loopback(advertised_) && !master_is_here) {
    ports_.lane.log().warning("agent",
                              "listening on {} only: other machines cannot reach this agent until "
                              "it is given --ip=ADDRESS",
                              advertised_.host);
  }
}

void Node::on_event(const MasterEvent& event) {
  const core::MasterIdentity from = identity_from(event.epoch());
  if (event.type() == MasterEvent::REFUSED) {
    const auto& refused = event.refused();
    ports_.lane.log().error("agent", "the master rejected this agent: {}", refused.message());
    if (refused.reason() == MasterEvent::Refused::GONE) {
      if (options_.keeps_identity) {
        static_cast<void>(ports_.disk.remove(options_.work_dir + identity_file).has_value());
      }
      // Without the file it is only started again, and rejected again.
      static_cast<void>(ports::write_file_atomically(ports_.disk, options_.work_dir + gone_file,
                                                     refused.message() + "\n")
                            .has_value());
      step(core::MasterSaid{from, core::Shutdown{refused.message()}});
    }
    return;
  }
  if (event.type() == MasterEvent::RIGHTS) {
    take_rights(event);
    return;
  }
  auto command = command_from(event, options_.work_dir);
  if (!command) {
    ports_.lane.log().warning("agent", "ignored an event of the master: {}",
                              command.error().message);
    return;
  }
  if (event.type() == MasterEvent::REGISTERED || event.type() == MasterEvent::PING) {
    take_rights(event);
  }
  const bool was_registered = core_->registered();
  step(core::MasterSaid{from, std::move(*command)});
  if (event.message().executor_id().value() == mesos::members_executor && core_->registered() &&
      core_->master() == from) {
    if (const auto order = mesos::member_order_from(event.message().data())) {
      members_->obey(event.message().framework_id().value(), *order);
    }
  }
  if (!was_registered && core_->registered()) {
    send_usage();  // a new master knows neither pids nor usage until it is told
    identities_->renew_due();
  }
  if (event.type() == MasterEvent::REGISTERED && link_->registered() &&
      options_.keep_abandoned_call) {
    options_.keep_abandoned_call(link_->master(), link_->abandoned_call());
  }
}

void Node::renew_leases(Instant asked) {
  const Instant start =
      options_.planted == PlantedBug::lease_from_receipt ? ports_.lane.now() : asked;
  leases_->renew(start);
  executor_api_->renew_leases(start);
}

void Node::end(const Status& why) {
  if (ended_) {
    return;
  }
  ended_ = true;
  ports_.lane.after(Duration(), scope_.wrap([this, why] { handler_.ended(why); }));
}

}  // namespace synod::agent
