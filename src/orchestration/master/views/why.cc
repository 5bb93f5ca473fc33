#include "orchestration/master/views/why.h"

#include "orchestration/master/views/overview.h"

namespace synod::master {

namespace {

using core::TaskState;

std::string tasks_in_words(std::size_t count) {
  return std::to_string(count) + (count == 1 ? " task" : " tasks");
}

}  // namespace

void write_why(json::Writer& out, const std::optional<Why>& why) {
  out.key("why");
  if (!why) {
    out.null();
    return;
  }
  out.begin_object()
      .field("kind", why->kind)
      .field("level", why->is_bad ? "bad" : "waits")
      .field("text", why->text)
      .field("next", why->next)
      .field("next_at_ms", why->next_at_ms);
  out.key("links").begin_array().end_array().end_object();
}

bool is_silent(const core::AgentView& agent) {
  return agent.state != core::AgentView::State::connected || agent.silent_since.millis != 0;
}

std::optional<Why> why_of(const core::AgentView& agent) {
  using State = core::AgentView::State;
  const char* next = "its tasks are rescheduled, unless it is back by then,";
  if (agent.state == State::recovered || agent.state == State::admitting) {
    return Why{"returning", false, "it has not reconnected since the master failover", next,
               agent.given_up_at.millis};
  }
  if (is_silent(agent)) {
    const std::string since =
        agent.silent_since.millis == 0 ? "" : " since " + exact_clock_text(agent.silent_since);
    return Why{
        "silent", true,
        (agent.state == State::disconnected ? "it is disconnected" : "it is unresponsive") + since,
        next, agent.given_up_at.millis};
  }
  if (agent.over_committed) {
    return Why{"over_committed", true, "it is overcommitted",
               "gets tasks again once its running tasks fit"};
  }
  if (agent.drain) {
    const std::string since = "requested by an operator at " + clock_text(agent.drain->since);
    return !agent.drain->ends_tasks || agent.tasks.empty()
               ? Why{"drained", false, "it is cordoned: " + since, ""}
               : Why{"drains", false, "it is draining: " + since,
                     "done when " + tasks_in_words(agent.tasks.size()) + " more have stopped"};
  }
  if (!agent.accepts_tasks) {
    return Why{"refuses", true, "it accepts no tasks: " + agent.why_not};
  }
  return std::nullopt;
}

std::optional<Why> why_of(const core::LostAgentRecord& agent) {
  return Why{"silent", true, "it is unreachable since " + clock_text(agent.since),
             "frameworks replace its tasks; it may come back"};
}

std::optional<Why> why_of(const core::FrameworkView& framework) {
  using State = core::FrameworkView::State;
  if (framework.state == State::connected) {
    return framework.suppressed_roles.empty()
               ? std::nullopt
               : std::optional(Why{"suppressed", false, "it has suppressed offers"});
  }
  if (framework.state == State::recovered) {
    return Why{"returning", false, "it has not reconnected since the master failover",
               "its tasks keep running"};
  }
  return Why{"away", true, "its scheduler is not connected",
             "its tasks keep running; those that exit are not replaced until it is back"};
}

std::optional<Why> why_of(const TaskTold& task) {
  const std::string said = task.message.empty() ? core::to_string(task.state) : task.message;
  switch (task.state) {
    case TaskState::staging:
    case TaskState::starting:
      return Why{"starting", false, task.progress.empty() ? "it is starting" : task.progress};
    case TaskState::running:
      if (task.healthy == false) {
        return Why{"unhealthy", true, task.message.empty() ? "its health checks fail" : said};
      }
      // What its agent has to say of one that runs.
      return task.progress.empty() ? std::nullopt
                                   : std::optional(Why{"limited", false, task.progress});
    case TaskState::killing:
      return task.progress.empty() ? Why{"stopping", false, "it is being killed"}
                                   : Why{"stuck", true, task.progress};
    case TaskState::unreachable:
      return Why{"unreachable", true, "its agent is unreachable", "it may still run there"};
    case TaskState::finished:
    case TaskState::killed: return std::nullopt;
    default: break;
  }
  return Why{"ended", true,
             said + (task.last_line.empty() ? "" : "; it printed last: " + task.last_line)};
}

}  // namespace synod::master
