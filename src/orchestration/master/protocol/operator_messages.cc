#include "orchestration/master/protocol/operator_messages.h"

#include "orchestration/master/model/identity.h"
#include "orchestration/master/protocol/document_parts.h"
#include "orchestration/master/protocol/outgoing.h"
#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/master_extras.h"
#include "orchestration/translate/resources.h"
#include "orchestration/translate/task_state.h"

namespace synod::master {

namespace {

constexpr auto endpoint = translate::Format::endpoint;

void set_time(WallTime at, mesos::v1::TimeInfo& out) { out.set_nanoseconds(at.millis * 1'000'000); }

// What a TaskInfo says beside what the picture knows.
void describe(const Bytes& spec, mesos::v1::Task& out) {
  mesos::v1::TaskInfo info;
  SYNOD_CHECK(mesos::decode_protobuf(spec, info));  // our own bytes
  if (info.has_labels()) {
    *out.mutable_labels() = info.labels();
  }
  if (info.has_discovery()) {
    *out.mutable_discovery() = info.discovery();
  }
  if (info.has_container()) {
    *out.mutable_container() = info.container();
  }
  if (info.has_health_check()) {
    *out.mutable_health_check() = info.health_check();
  }
  if (info.command().has_user()) {
    out.set_user(info.command().user());
  }
}

}  // namespace

bool is_there(const core::AgentView& agent) {
  return agent.state == core::AgentView::State::connected ||
         agent.state == core::AgentView::State::disconnected;
}

void fill(const core::AgentView& agent, AgentMessage& out) {
  auto& info = *out.mutable_agent_info();
  SYNOD_CHECK(mesos::decode_protobuf(agent.info->bytes, info));
  info.mutable_id()->set_value(agent.id.value);
  translate::append_resources(agent.total.nonrevocable(), endpoint, *info.mutable_resources());
  out.set_active(agent.state == core::AgentView::State::connected && !agent.drain);
  out.set_deactivated(agent.drain.has_value());
  if (!agent.accepts_tasks) {
    out.mutable_unknown_fields()->AddVarint(mesos::accepts_no_tasks_field, 1);
  }
  out.set_version(version_text());
  out.set_pid("slave(1)@" + agent.info->ip + ":" + std::to_string(agent.info->port));
  set_time(agent.registered_at, *out.mutable_registered_time());
  if (agent.reregistered_at.millis != 0) {
    set_time(agent.reregistered_at, *out.mutable_reregistered_time());
  }
  translate::append_resources(agent.total, endpoint, *out.mutable_total_resources());
  translate::append_resources(agent.allocated, endpoint, *out.mutable_allocated_resources());
  translate::append_resources(agent.offered, endpoint, *out.mutable_offered_resources());
  for (const auto type : {mesos::v1::AgentInfo::Capability::MULTI_ROLE,
                          mesos::v1::AgentInfo::Capability::HIERARCHICAL_ROLE,
                          mesos::v1::AgentInfo::Capability::RESERVATION_REFINEMENT}) {
    out.add_capabilities()->set_type(type);
  }
  if (agent.drain && agent.drain->ends_tasks) {
    auto& drain = *out.mutable_drain_info();
    drain.set_state(agent.tasks.empty() ? mesos::v1::DRAINED : mesos::v1::DRAINING);
    drain.mutable_config()->set_mark_gone(agent.drain->mark_gone);
    set_time(agent.drain->since, *out.mutable_estimated_drain_start_time());
  }
}

void fill(const core::FrameworkView& framework, const core::View& view, FrameworkMessage& out) {
  using State = core::FrameworkView::State;
  SYNOD_CHECK(mesos::decode_protobuf(framework.info.bytes, *out.mutable_framework_info()));
  out.mutable_framework_info()->mutable_id()->set_value(framework.id.value);
  out.set_active(framework.state == State::connected);
  out.set_connected(framework.state == State::connected);
  out.set_recovered(framework.state == State::recovered);
  set_time(framework.registered_at, *out.mutable_registered_time());
  if (framework.reregistered_at.millis != 0) {
    set_time(framework.reregistered_at, *out.mutable_reregistered_time());
  }
  if (framework.unregistered_at.millis != 0) {
    set_time(framework.unregistered_at, *out.mutable_unregistered_time());
  }
  for (const auto& agent : view.agents) {
    for (const core::OfferView& offer : agent->offers) {
      if (offer.framework != framework.id) {
        continue;
      }
      auto& told = *out.add_offers();
      told.mutable_id()->set_value(offer.id.value);
      told.mutable_framework_id()->set_value(framework.id.value);
      told.mutable_agent_id()->set_value(agent->id.value);
      told.set_hostname(agent->info->hostname);
      told.mutable_allocation_info()->set_role(offer.role);
      translate::append_resources(offer.resources.allocated_to(offer.role), endpoint,
                                  *told.mutable_resources());
    }
  }
  translate::append_resources(framework.allocated, endpoint, *out.mutable_allocated_resources());
  translate::append_resources(framework.offered, endpoint, *out.mutable_offered_resources());
}

void fill(const core::TaskView& task, mesos::v1::Task& out) {
  if (!task.reported.empty()) {
    SYNOD_CHECK(mesos::decode_protobuf(task.reported, out));
    out.clear_statuses();
    out.clear_resources();
  } else if (!task.spec.empty()) {
    describe(task.spec, out);
  }
  out.set_name(task.name);
  out.mutable_task_id()->set_value(task.id.value);
  out.mutable_framework_id()->set_value(task.framework.value);
  out.mutable_agent_id()->set_value(task.agent.value);
  if (!task.executor.empty()) {
    out.mutable_executor_id()->set_value(task.executor.value);
  }
  out.set_state(translate::message_of(task.state));
  translate::append_resources(task.resources.allocated_to(task.role), endpoint,
                              *out.mutable_resources());
  for (const core::TaskStatus& status : statuses_of(task)) {
    fill(status, *out.add_statuses());
  }
}

}  // namespace synod::master
