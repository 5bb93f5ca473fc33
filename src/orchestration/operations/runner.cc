#include "orchestration/operations/runner.h"

#include <algorithm>
#include <utility>

#include "platform/ports/entropy.h"

namespace synod::operations {
namespace {

constexpr Duration round_timeout = Duration::seconds(20);

bool has_its_locks(const Action& action, const Decision& decision, const Progress& progress) {
  const auto claim = std::ranges::find(decision.claims, action.operation, &Claim::operation);
  return claim == decision.claims.end() || progress.holds(*claim);
}

}  // namespace

Runner::Runner(Host host, std::string name, Controller& controller)
    : host_(std::move(host)),
      controller_(controller),
      locks_(host_.lane, host_.locks, std::move(name), std::bind_front(&Runner::wake, this)) {}

void Runner::lead(Store& store, const std::vector<std::string>& subjects) {
  store_ = &store;
  locks_.inherit({subjects.begin(), subjects.end()});
  for (const std::string& name : subjects) {
    schedule(add(name), Duration());
  }
}

void Runner::store(const std::string& subject, Write write, std::function<void()> stored) {
  Subject& changed = add(subject);
  changed.is_void = true;
  this->write(changed, std::move(write), std::move(stored));
}

void Runner::wake(const std::string& subject) {
  if (const auto found = subjects_.find(subject); found != subjects_.end()) {
    found->second.is_woken = true;
    schedule(found->second, Duration());
  }
}

Runner::Subject& Runner::add(const std::string& name) {
  Subject& subject = subjects_[name];
  subject.name = name;
  return subject;
}

void Runner::cancel(std::optional<ports::TimerId>& timer) const {
  if (timer) {
    host_.lane.cancel(*timer);
    timer.reset();
  }
}

void Runner::schedule(Subject& subject, Duration delay) {
  cancel(subject.timer);
  subject.timer =
      host_.lane.after(delay, subject.scope.wrap([this, &subject] { begin_round(subject); }));
}

void Runner::retry(Subject& subject) {
  schedule(subject, subject.backoff.next(host_.lane.entropy().next()));
}

void Runner::begin_round(Subject& subject) {
  if (!subject.deadline) {
    subject.deadline = host_.lane.after(
        round_timeout, subject.scope.wrap([this, &subject] { time_out(subject); }));
  }
  const bool is_blocked = std::ranges::any_of(subject.attempts, [](const auto& one) {
    return one.second.is_running && one.second.is_blocking;
  });
  if (subject.is_observing || subject.writes > 0 || is_blocked) {
    return;  // their ends schedule a round
  }
  if (!host_.leads()) {
    return retry(subject);
  }
  subject.is_observing = true;
  subject.is_void = subject.is_woken = false;
  subject.progress.held = host_.planted == PlantedBug::lock_ignored ? locks_.claimed(subject.name)
                                                                    : locks_.held(subject.name);
  // On a turn of its own, so that a decision may destroy whatever has observed.
  const auto observed = [this, &subject](const Status& status) {
    host_.lane.after(Duration(), subject.round.wrap([this, &subject, status] {
      subject.round.reset();
      subject.is_observing = false;
      if (status) {
        return decide(subject);
      }
      controller_.on_failure(subject.name, status.error());
      retry(subject);
    }));
  };
  controller_.observe(subject.name, subject.round, subject.round.wrap(observed));
}

void Runner::time_out(Subject& subject) {
  subject.deadline.reset();
  subject.round.reset();
  subject.is_observing = false;
  controller_.on_failure(subject.name, {ErrorCode::timed_out, "the coordinators do not respond"});
  retry(subject);
}

void Runner::decide(Subject& subject) {
  if (subject.is_void || !host_.leads()) {
    return schedule(subject, Duration());
  }
  subject.progress.outcomes.clear();
  for (const auto& [name, attempt] : subject.attempts) {
    subject.progress.outcomes[name] = attempt.outcome;
  }
  Decision decision = controller_.decide(subject.name, subject.progress);
  std::erase_if(subject.attempts, [&decision](const auto& one) {
    return !std::ranges::contains(decision.actions, one.first, &Action::name);
  });
  if (auto record = std::exchange(decision.store, std::nullopt)) {
    write(subject, *std::move(record),
          [this, &subject, decision = std::move(decision)] { carry_out(subject, decision); });
  } else {
    carry_out(subject, decision);
  }
}

void Runner::write(Subject& subject, Write write, std::function<void()> then) {
  ++subject.writes;
  auto written = subject.scope.wrap([this, &subject, then = std::move(then)](const Status& status) {
    --subject.writes;
    if (!status) {
      controller_.on_failure(subject.name, status.error());
      return retry(subject);
    }
    wake(subject.name);
    if (then) {
      then();
    }
  });
  if (host_.planted == PlantedBug::action_before_store) {
    store_->put(std::move(write), [](const Status&) {});
    host_.lane.after(Duration(), [written]() mutable { written(Status()); });
    return;
  }
  store_->put(std::move(write), std::move(written));
}

void Runner::carry_out(Subject& subject, const Decision& decision) {
  cancel(subject.deadline);
  subject.backoff.reset();
  if (decision.stored) {
    decision.stored();
  }
  if (subject.is_void || !host_.leads()) {
    return schedule(subject, Duration());
  }
  if (decision.has_ended) {
    locks_.claim(subject.name, {});
    subjects_.erase(subjects_.find(subject.name));
    return;
  }
  locks_.claim(subject.name, decision.claims);
  std::optional<Duration> again = decision.again;
  for (const Action& action : decision.actions) {
    if (!has_its_locks(action, decision, subject.progress)) {
      continue;
    }
    const Attempt& attempt = subject.attempts[action.name];
    if (const Duration pause = attempt.not_before - host_.lane.now(); pause > Duration()) {
      again = std::min(again.value_or(pause), pause);
    } else if (!attempt.is_running && !attempt.outcome.result) {
      start(subject, action);
    }
  }
  if (subject.is_woken) {
    schedule(subject, Duration());
  } else if (again) {
    schedule(subject, *again);
  }
}

void Runner::start(Subject& subject, const Action& action) {
  Attempt& attempt = subject.attempts.at(action.name);
  attempt.is_running = true;
  attempt.is_blocking = action.is_blocking;
  action.run(attempt.scope, attempt.scope.wrap([this, &subject, &attempt](Result<Bytes> result) {
    const Instant now = host_.lane.now();
    attempt.is_running = false;
    if (result) {
      attempt.outcome = attempt.is_blocking ? Outcome() : Outcome{*std::move(result)};
    } else {
      if (!attempt.outcome.error || attempt.outcome.error->code != result.error().code) {
        attempt.first_failed_at = now;
      }
      attempt.outcome = {std::nullopt, result.error(), now - attempt.first_failed_at};
      attempt.not_before = now + attempt.backoff.next(host_.lane.entropy().next());
    }
    wake(subject.name);
  }));
}

}  // namespace synod::operations
