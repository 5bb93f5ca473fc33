// When a task is asked how it is, and what its answers amount to.
//
// Source  Mesos 1.11, checks/checker_process.cpp, checks/health_checker.cpp.
// Purity  Same answers at the same times, same questions and verdicts.
#pragma once

#include <cstdint>
#include <optional>

#include "platform/base/instant.h"

namespace synod::executor {

struct CheckTimes {
  Duration delay = Duration::seconds(15);     // from the start to the first question
  Duration interval = Duration::seconds(10);  // from an answer to the next question
  Duration timeout = Duration::seconds(20);   // 0: for ever
  // From the start to the first startup probe; nullopt: there are none. They come between the
  // regular probes, whose times they do not move, for as long as the task is starting.
  std::optional<Duration> startup = std::nullopt;
};

// One question after the other.
class CheckRounds {
 public:
  enum class Due { nothing, ask, give_up };

  CheckRounds(const CheckTimes& times, Instant started);

  // What is to be done now: ask (and abandon an open startup probe), or treat the question that is
  // open as unanswered.
  Due step(Instant now);
  // To the question that is open.
  void answered(bool passed, Instant now);
  Instant wake() const;
  // Of the question that was asked last.
  bool is_startup_probe() const { return is_startup_probe_; }

 private:
  CheckTimes times_;
  Instant started_;
  bool asking_ = false;
  bool is_startup_probe_ = false;
  bool is_starting_;  // no regular probe has passed
  Instant regular_at_;
  Instant other_at_;  // the timeout of the open question, else the next startup probe
};

struct HealthRules {
  std::uint32_t failures_max = 3;  // in a row
  // Failures this soon after the start count for nothing, unless it has been healthy already.
  Duration grace_period = Duration::seconds(10);
};

class Health {
 public:
  struct Verdict {
    bool healthy = false;
    std::uint32_t failures = 0;  // in a row
    bool kill = false;
  };

  Health(const HealthRules& rules, Instant started) : rules_(rules), started_(started) {}

  // What the framework is told of it, if anything. A startup probe neither counts as a failure nor
  // ends the grace period.
  std::optional<Verdict> take(bool passed, Instant now, bool is_startup_probe = false);

 private:
  HealthRules rules_;
  Instant started_;
  bool was_healthy_ = false;  // by a regular probe
  bool is_healthy_ = false;   // as reported last
  std::uint32_t failures_ = 0;
};

}  // namespace synod::executor
