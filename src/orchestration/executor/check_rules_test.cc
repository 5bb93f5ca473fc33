#include "orchestration/executor/check_rules.h"

#include <gtest/gtest.h>

#include <string>

#include "test/script/script.h"

namespace synod::executor {
namespace {

// task delay=S interval=S timeout=S failures=N grace=S   starts at 0
// wait SECONDS                                           asks and gives up as it is due
// passes, fails                                          the answer to the open question
class CheckScript final : public script::Handler {
 public:
  std::string run(const script::Command& command) override {
    if (command.verb() == "task") {
      const auto seconds = [&command](const char* name, std::int64_t otherwise) {
        return Duration::seconds(command.number(name, otherwise));
      };
      const HealthRules rules{static_cast<std::uint32_t>(command.number("failures", 3)),
                              seconds("grace", 10)};
      rounds_.emplace(
          CheckTimes{seconds("delay", 15), seconds("interval", 10), seconds("timeout", 20)}, now_);
      health_.emplace(rules, now_);
      return "";
    }
    if (command.verb() == "wait") {
      return wait(now_ + Duration::seconds(std::stoll(command.word(0))));
    }
    if (command.verb() == "passes" || command.verb() == "fails") {
      rounds_->answered(command.verb() == "passes", now_);
      return judge(command.verb() == "passes");
    }
    return "unknown: " + command.line + "\n";
  }

 private:
  std::string wait(Instant until) {
    std::string text;
    while (rounds_->wake() <= until) {
      now_ = rounds_->wake();
      switch (rounds_->step(now_)) {
        case CheckRounds::Due::ask: text += at() + "ask\n"; break;
        case CheckRounds::Due::give_up: text += at() + "no answer\n" + judge(false); break;
        case CheckRounds::Due::nothing: return text + at() + "woken for nothing\n";
      }
    }
    now_ = until;
    return text;
  }

  std::string judge(bool passed) {
    const auto verdict = health_->take(passed, now_);
    if (!verdict) {
      return "";
    }
    return at() + (verdict->healthy ? "healthy" : "unhealthy") +
           (verdict->failures > 0 ? " failures=" + std::to_string(verdict->failures) : "") +
           (verdict->kill ? " kill" : "") + "\n";
  }

  std::string at() const { return std::to_string(now_.millis() / 1000) + "s: "; }

  Instant now_;
  std::optional<CheckRounds> rounds_;
  std::optional<Health> health_;
};

TEST(CheckRules, scripts) {
  script::run_scripts(std::string(SYNOD_SOURCE_DIR) + "/testdata",
                      [] { return std::make_unique<CheckScript>(); });
}

// A task with Marathon's defaults whose probes are answered at once.
struct ProbedTask {
  explicit ProbedTask(std::optional<Duration> startup)
      : rounds({Duration::seconds(15), Duration::seconds(60), Duration::seconds(20), startup},
               Instant()) {}

  // The time in milliseconds of the first verdict before `until_s`; -1 if there is none.
  std::int64_t run(std::int64_t until_s, bool passes) {
    while (rounds.wake() < Instant() + Duration::seconds(until_s)) {
      const Instant now = rounds.wake();
      EXPECT_EQ(rounds.step(now), CheckRounds::Due::ask);
      ++probes;
      rounds.answered(passes, now);
      if (const auto verdict = health.take(passes, now, rounds.is_startup_probe())) {
        last = *verdict;
        return now.millis();
      }
    }
    return -1;
  }

  CheckRounds rounds;
  Health health{{3, Duration::seconds(300)}, Instant()};
  Health::Verdict last;
  int probes = 0;
};

TEST(StartupProbes, notice_the_first_pass_soon_and_then_stop) {
  ProbedTask task{Duration()};
  EXPECT_EQ(task.rounds.wake(), Instant());
  EXPECT_EQ(task.run(6, false), -1);
  EXPECT_LE(task.run(7, true), 6600);
  EXPECT_TRUE(task.last.healthy);
  task.probes = 0;
  EXPECT_EQ(task.run(100, true), -1);
  EXPECT_EQ(task.probes, 2);  // at 15 and 75 s
}

TEST(StartupProbes, change_neither_the_failures_nor_the_time_of_the_kill) {
  ProbedTask with{Duration()};
  ProbedTask without(std::nullopt);
  for (std::uint32_t failures = 1; failures <= 3; ++failures) {
    EXPECT_EQ(with.run(1000, false), without.run(1000, false));
    EXPECT_EQ(with.last.failures, failures);
    EXPECT_EQ(with.last.kill, failures == 3);
  }
}

TEST(StartupProbes, an_early_pass_does_not_end_the_grace_period) {
  ProbedTask task{Duration()};
  EXPECT_EQ(task.run(1, true), 0);
  EXPECT_EQ(task.run(300, false), 15'000);
  EXPECT_FALSE(task.last.healthy);
  EXPECT_EQ(task.last.failures, 0U);
  EXPECT_EQ(task.run(300, false), -1);
}

TEST(StartupProbes, one_that_hangs_does_not_delay_the_regular_probe) {
  ProbedTask task{Duration()};
  EXPECT_EQ(task.rounds.step(Instant()), CheckRounds::Due::ask);
  EXPECT_EQ(task.rounds.wake(), Instant() + Duration::seconds(15));
  EXPECT_EQ(task.rounds.step(task.rounds.wake()), CheckRounds::Due::ask);
  EXPECT_FALSE(task.rounds.is_startup_probe());
  EXPECT_EQ(task.rounds.wake(), Instant() + Duration::seconds(35));
}

TEST(CheckRules, no_interval_is_a_short_one) {
  CheckRounds rounds({Duration(), Duration(), Duration()}, Instant());
  EXPECT_EQ(rounds.step(Instant()), CheckRounds::Due::ask);
  rounds.answered(true, Instant());
  EXPECT_GT(rounds.wake(), Instant());
}

}  // namespace
}  // namespace synod::executor
