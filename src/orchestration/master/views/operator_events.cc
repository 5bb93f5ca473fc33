// SUBSCRIBE of operators: the core's changes as Mesos' events.
#include "orchestration/master/protocol/operator_messages.h"
#include "orchestration/master/protocol/outgoing.h"
#include "orchestration/master/views/operator_answers.h"
#include "orchestration/translate/task_state.h"

namespace synod::master {

namespace {

using ChangeKind = core::Change::Kind;

OperatorEvent event_of_framework(ChangeKind kind, const core::View& view) {
  FrameworkMessage framework;
  fill(*view.frameworks.front(), view, framework);
  OperatorEvent event;
  if (kind == ChangeKind::framework_added) {
    event.set_type(OperatorEvent::FRAMEWORK_ADDED);
    *event.mutable_framework_added()->mutable_framework() = framework;
  } else if (kind == ChangeKind::framework_updated) {
    event.set_type(OperatorEvent::FRAMEWORK_UPDATED);
    *event.mutable_framework_updated()->mutable_framework() = framework;
  } else {
    event.set_type(OperatorEvent::FRAMEWORK_REMOVED);
    *event.mutable_framework_removed()->mutable_framework_info() = framework.framework_info();
  }
  return event;
}

OperatorEvent event_of_agent(ChangeKind kind, const core::AgentView& agent) {
  OperatorEvent event;
  if (kind == ChangeKind::agent_added) {
    event.set_type(OperatorEvent::AGENT_ADDED);
    fill(agent, *event.mutable_agent_added()->mutable_agent());
  } else {
    event.set_type(OperatorEvent::AGENT_REMOVED);
    event.mutable_agent_removed()->mutable_agent_id()->set_value(agent.id.value);
  }
  return event;
}

OperatorEvent event_of_task(ChangeKind kind, const core::TaskView& task) {
  OperatorEvent event;
  if (kind == ChangeKind::task_added) {
    event.set_type(OperatorEvent::TASK_ADDED);
    fill(task, *event.mutable_task_added()->mutable_task());
  } else {
    event.set_type(OperatorEvent::TASK_UPDATED);
    auto& update = *event.mutable_task_updated();
    update.mutable_framework_id()->set_value(task.framework.value);
    fill(task.statuses.front(), *update.mutable_status());
    update.set_state(translate::message_of(task.state));
  }
  return event;
}

}  // namespace

std::optional<OperatorEvent> operator_event(const core::Change& change) {
  const core::View& view = *change.view;
  if (change.kind == ChangeKind::agent_added || change.kind == ChangeKind::agent_removed) {
    return event_of_agent(change.kind, *view.agents.front());
  }
  if (view.frameworks.empty()) {
    return std::nullopt;
  }
  if (change.kind != ChangeKind::task_added && change.kind != ChangeKind::task_updated) {
    return event_of_framework(change.kind, view);
  }
  const core::TaskViews& tasks = view.agents.front()->tasks;
  return tasks.empty() ? std::nullopt : std::optional(event_of_task(change.kind, tasks.front()));
}

}  // namespace synod::master
