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

bool is_needed(const std::set<std::string>& needs, std::string path) {
  for (; path.starts_with('/'); path.erase(path.rfind('/'))) {
    if (needs.contains(path)) {
      return true;
    }
  }
  return false;
}

void take_rollout(std::size_t step, const Rollout& rollout, Status* status) {
  if (rollout.phase == Rollout::Phase::succeeded) {
    status->paused.erase(step);
    status->unready.erase(step);
  } else if (rollout.is_unchanged) {
    status->unready.insert(step);
  } else if (rollout.phase == Rollout::Phase::paused) {
    status->paused.insert(step);
  } else {
    return;
  }
  if (step == status->current) {
    ++status->current;
    status->is_submitted = false;
  }
}

// The backend may not exist yet. The route is skipped only at its turn, because its allow lists
// must still precede the apps.
bool has_skipped_backend(const std::vector<Step>& steps, const Status& status) {
  return status.current < steps.size() && steps[status.current].kind == Kind::route &&
         std::ranges::any_of(status.skipped, [&](std::size_t i) {
           const auto& needs = steps[status.current].needs;
           return i < status.current && steps[i].kind == Kind::app &&
                  std::ranges::find_first_of(needs, steps[i].paths) != needs.end();
         });
}

// The failure of an unchanged object counts only where nothing else can be done without it.
std::set<std::size_t> decisive_steps(const Apply& apply, const Status& next) {
  if (next.current == apply.steps.size()) {
    return next.unready;
  }
  return next.is_held && next.current == apply.status.current ? awaited_steps(apply.steps, next)
                                                              : std::set<std::size_t>();
}

}  // namespace

std::set<std::size_t> awaited_steps(const std::vector<Step>& steps, const Status& status) {
  std::set<std::size_t> awaited;
  if (status.current >= steps.size() || steps[status.current].kind != Kind::app ||
      (status.paused.empty() && status.unready.empty())) {
    return awaited;
  }
  const Step& current = steps[status.current];
  std::set<std::string> needs(current.needs.begin(), current.needs.end());
  for (std::size_t i = status.current; i-- > 0;) {
    if (steps[i].kind == Kind::app &&
        std::ranges::any_of(steps[i].paths, std::bind_front(is_needed, std::cref(needs)))) {
      needs.insert(steps[i].needs.begin(), steps[i].needs.end());
      if (status.paused.contains(i) || status.unready.contains(i)) {
        awaited.insert(i);
      }
    }
  }
  return awaited;
}

std::set<std::size_t> watched_steps(const Status& status) {
  std::set<std::size_t> steps = status.paused;
  steps.insert(status.unready.begin(), status.unready.end());
  if (status.is_submitted) {
    steps.insert(status.current);
  }
  return steps;
}

Action action_of(const Apply& apply) {
  const Status& status = apply.status;
  if (status.state != State::running || status.is_submitted || status.is_held) {
    return Action::none;
  }
  if (status.current < apply.steps.size()) {
    return status.skipped.contains(status.current) ? Action::none : Action::submit;
  }
  return apply.prune && watched_steps(status).empty() && status.skipped.empty() ? Action::prune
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
    if (!rollout.is_unchanged &&
        (rollout.phase == Phase::failed || rollout.phase == Phase::superseded)) {
      return ended(next, rollout.phase == Phase::failed ? State::failed : State::superseded, step,
                   rollout.message);
    }
    take_rollout(step, rollout, &next);
  }
  while (next.skipped.contains(next.current) || has_skipped_backend(apply.steps, next)) {
    next.skipped.insert(next.current++);
  }
  next.is_held =
      (next.current != apply.status.current || (next.is_held && !view.is_held_unchanged)) &&
      !awaited_steps(apply.steps, next).empty();
  const std::set<std::size_t> decisive = decisive_steps(apply, next);
  for (const auto& [step, rollout] : view.rollouts) {
    if (!decisive.contains(step)) {
      continue;
    }
    if (rollout.phase == Phase::failed) {
      return ended(next, State::failed, step, rollout.message);
    }
    if (rollout.phase == Phase::superseded && (next.is_held || apply.prune)) {
      return ended(next, State::superseded, step, rollout.message);
    }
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
    const bool is_dependent = kind == Kind::app && std::ranges::any_of(step.needs, is_left_out);
    if (step.kind != kind || (path == step.paths.end() && !is_dependent)) {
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
