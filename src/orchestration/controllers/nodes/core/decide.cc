#include "orchestration/controllers/nodes/core/decide.h"

#include "orchestration/controllers/nodes/core/control_plane.h"

namespace synod::nodes {
namespace {

using Step = Operation::Step;

// A new master waits minutes for the agents of its registry; those that are up return in seconds.
constexpr Duration recovery_wait = Duration::seconds(10);
constexpr Duration stop_wait = Duration::seconds(60);
// A new leader has heard no report yet.
constexpr Duration report_wait = Duration::seconds(5);
// The view may be older than the answer to a step.
constexpr Duration view_lag_max = Duration::seconds(2);

enum class Next : std::uint8_t { wait, carry_out, advance, end };

Next next_of_drain(const Operation& operation, const Agent* agent, bool is_dead,
                   std::optional<Duration> uncordoned_for, bool is_confirmed, WallTime wall) {
  if (agent == nullptr || (is_dead && operation.removes)) {
    return Next::advance;
  }
  // By Mesos' REACTIVATE_AGENT, unless the view lags.
  if (uncordoned_for) {
    return *uncordoned_for >= view_lag_max ? Next::end : Next::wait;
  }
  const bool is_overdue = operation.deadline != WallTime() && wall >= operation.deadline;
  if (operation.step == Step::move_apps &&
      ((operation.now && operation.force) || is_overdue || is_dead)) {
    return Next::advance;
  }
  // A new master does not know its tasks yet.
  if (operation.step != Step::cordon && agent->state == Agent::State::recovering && !is_dead) {
    return Next::wait;
  }
  if (!is_confirmed) {
    return Next::carry_out;
  }
  return operation.step == Step::stop_tasks && agent->tasks > 0 && !is_dead ? Next::wait
                                                                            : Next::advance;
}

Next next_of(const std::string& key, const Operation& operation, const View& view, bool is_managed,
             Timers& timers) {
  const auto found = view.agents.find(operation.agent);
  const Agent* agent = found == view.agents.end() ? nullptr : &found->second;
  const auto lasts = [&](const char* condition, bool holds, Duration span) {
    return held_for(timers, key + " " + condition, holds, view.now) >= span;
  };
  const auto is = [&](Agent::State state) { return agent != nullptr && agent->state == state; };
  const bool is_dead = lasts("recovering", is(Agent::State::recovering), recovery_wait) ||
                       is(Agent::State::unreachable);
  const bool is_open = operation.step > Step::cordon && is(Agent::State::up) && !agent->is_cordoned;
  const Duration open_for = held_for(timers, key + " uncordoned", is_open, view.now);
  const bool is_confirmed = view.confirmed.contains(key);
  switch (operation.step) {
    case Step::leave_ensemble:
      return server_at(view, operation.host) == nullptr ? Next::advance : Next::wait;
    case Step::stop_servers: {  // the node does that, when it next asks for its role
      const bool is_late = lasts("stopping", true, stop_wait);
      const bool is_silent = lasts("silent", !view.reporting.contains(operation.host), report_wait);
      return !is_managed || operation.host.empty() || is_dead || is_late || is_silent
                 ? Next::advance
                 : Next::wait;
    }
    case Step::forget: return is_confirmed ? Next::advance : Next::carry_out;
    default:
      if (view.unchecked.contains(key) && agent != nullptr && (operation.keeps_data || !is_dead)) {
        return Next::wait;
      }
      return next_of_drain(operation, agent, is_dead,
                           is_open ? std::optional(open_for) : std::nullopt, is_confirmed,
                           view.wall);
  }
}

void forget_timers(Timers& timers, const std::string& key) {
  std::erase_if(timers, [&](const auto& timer) { return timer.first.starts_with(key + " "); });
}

}  // namespace

Decision decide(const Records& records, const View& view, Timers& timers) {
  Decision decision{records};
  for (const auto& [key, operation] : records.operations) {
    const Next next = next_of(key, operation, view, records.is_managed, timers);
    const bool is_last = operation.step == (operation.removes ? Step::forget : Step::stop_tasks);
    if (next == Next::carry_out) {
      decision.steps.push_back(key);
    } else if (next == Next::advance && !is_last) {
      decision.records.operations[key].step =
          static_cast<Step>(static_cast<int>(operation.step) + 1);
    } else if (next != Next::wait) {
      if (next == Next::advance && operation.removes) {
        decision.records.nodes.erase(operation.host);
        decision.records.machines.erase(operation.host);
      }
      decision.records.operations.erase(key);
      forget_timers(timers, key);
    }
  }
  if (decision.records == records && !view.servers.empty()) {
    decide_control_plane(view, timers, decision);
  }
  if (decision.records != records) {
    decision.steps.clear();
  }
  return decision;
}

}  // namespace synod::nodes
