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
      rounds_->answered(now_);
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

TEST(CheckRules, no_interval_is_a_short_one) {
  CheckRounds rounds({Duration(), Duration(), Duration()}, Instant());
  EXPECT_EQ(rounds.step(Instant()), CheckRounds::Due::ask);
  rounds.answered(Instant());
  EXPECT_GT(rounds.wake(), Instant());
}

}  // namespace
}  // namespace synod::executor
