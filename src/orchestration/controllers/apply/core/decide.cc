#include "orchestration/controllers/apply/core/decide.h"

#include <algorithm>
#include <utility>

namespace synod::applies {
namespace {

Status ended(Status status, State state, std::size_t step, std::string message) {
  status.state = state;
  status.failed = step;
  status.message = std::move(message);
  return status;
}

}  // namespace

std::set<std::size_t> watched_steps(const Status& status) {
  std::set<std::size_t> steps = status.paused;
  if (status.is_submitted) {
    steps.insert(status.current);
  }
  return steps;
}

Action action_of(const Apply& apply) {
  const Status& status = apply.status;
  if (status.state != State::running || status.is_submitted) {
    return Action::none;
  }
  if (status.current < apply.steps.size()) {
    return status.skipped.contains(status.current) ? Action::none : Action::submit;
  }
  return apply.prune && status.paused.empty() && status.skipped.empty() ? Action::prune
                                                                        : Action::none;
}

Status decide(const Apply& apply, const View& view) {
  using Phase = Rollout::Phase;
  Status next = apply.status;
  if (next.state != State::running) {
    return next;
  }
  if (view.answer && !view.answer->empty()) {
    return ended(next, State::failed, next.current, *view.answer);
  }
  if (view.answer) {
    next.is_submitted = action_of(apply) == Action::submit;
    next.state = next.is_submitted ? State::running : State::succeeded;
    return next;
  }
  for (const auto& [step, rollout] : view.rollouts) {
    if (rollout.phase == Phase::failed || rollout.phase == Phase::superseded) {
      return ended(next, rollout.phase == Phase::failed ? State::failed : State::superseded, step,
                   rollout.message);
    }
    if (rollout.phase == Phase::paused) {
      next.paused.insert(step);
    } else if (rollout.phase == Phase::succeeded) {
      next.paused.erase(step);
    }
    if (step == next.current && rollout.phase != Phase::running) {
      ++next.current;
      next.is_submitted = false;
    }
  }
  while (next.skipped.contains(next.current)) {
    ++next.current;
  }
  if (next.current == apply.steps.size() && !next.skipped.empty()) {
    next.state = State::superseded;
  } else if (next.current == apply.steps.size() && next.paused.empty() && !apply.prune) {
    next.state = State::succeeded;
  }
  return next;
}

bool supersede(Apply& earlier, const Apply& later,
               const std::function<bool(const std::string&)>& may_change) {
  Status& status = earlier.status;
  if (status.state != State::running) {
    return false;
  }
  using Object = std::pair<Kind, std::string>;
  std::map<Object, const std::string*> defined;
  bool has_changed = false;
  for (const Step& step : later.steps) {
    for (const std::string& path : step.paths) {
      defined[{step.kind, path}] = &step.definition;
      if (earlier.prune) {
        has_changed |= earlier.prune->of(step.kind).erase(path) != 0;
      }
    }
  }
  for (std::size_t i = status.current + (status.is_submitted ? 1 : 0); i < earlier.steps.size();
       ++i) {
    const Step& step = earlier.steps[i];
    const bool is_outdated = std::ranges::any_of(step.paths, [&](const std::string& path) {
      const auto newer = defined.find({step.kind, path});
      return newer != defined.end()
                 ? *newer->second != step.definition
                 : later.prune && later.prune->set == step.set && may_change(path);
    });
    if (is_outdated && status.skipped.insert(i).second) {
      status.message = "superseded by " + later.id;
      has_changed = true;
    }
  }
  return has_changed;
}

bool supersede(Apply& earlier, Kind kind, const std::set<std::string>& paths) {
  Status& status = earlier.status;
  if (status.state != State::running || action_of(earlier) == Action::prune) {
    return false;
  }
  const auto is_changed = [&paths](const std::string& path) { return paths.contains(path); };
  bool has_changed = earlier.prune && std::erase_if(earlier.prune->of(kind), is_changed) != 0;
  std::set<std::string> left_out;  // each with a slash at its end
  const auto is_left_out = [&left_out](const std::string& need) {
    const auto first = left_out.lower_bound(need + "/");
    return first != left_out.end() && first->starts_with(need + "/");
  };
  for (std::size_t i = status.current + (status.is_submitted ? 1 : 0); i < earlier.steps.size();
       ++i) {
    const Step& step = earlier.steps[i];
    const auto path = std::ranges::find_if(step.paths, is_changed);
    if (step.kind != kind ||
        (path == step.paths.end() && std::ranges::none_of(step.needs, is_left_out))) {
      continue;
    }
    if (path != step.paths.end()) {
      status.message = "superseded by a later change of " + *path;
    }
    has_changed |= status.skipped.insert(i).second;
    for (const std::string& own : step.paths) {
      left_out.insert(own + "/");
    }
  }
  return has_changed;
}

const char* step_state(const Status& status, std::size_t step) {
  return status.failed == step                           ? "failed"
         : status.skipped.contains(step)                 ? "skipped"
         : status.paused.contains(step)                  ? "paused"
         : step < status.current                         ? "succeeded"
         : step == status.current && status.is_submitted ? "running"
                                                         : "pending";
}

}  // namespace synod::applies
