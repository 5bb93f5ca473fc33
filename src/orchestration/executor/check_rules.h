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
};

// One question after the other.
class CheckRounds {
 public:
  enum class Due { nothing, ask, give_up };

  CheckRounds(const CheckTimes& times, Instant started);

  // What is to be done now: ask, or treat the question that is open as unanswered.
  Due step(Instant now);
  // To the question that is open.
  void answered(Instant now);
  Instant wake() const { return wake_; }

 private:
  CheckTimes times_;
  bool asking_ = false;
  Instant wake_;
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

  // What the framework is told of it, if anything.
  std::optional<Verdict> take(bool passed, Instant now);

 private:
  HealthRules rules_;
  Instant started_;
  bool was_healthy_ = false;
  std::uint32_t failures_ = 0;
};

}  // namespace synod::executor
