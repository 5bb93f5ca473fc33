// Offers are matched a little at a time: with the same result as at once.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <sstream>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"
#include "platform/base/prng.h"

namespace synod::services::core {
namespace {

// A core whose wishes come true at once: records are stored, and what is to go on goes on.
class Side {
 public:
  explicit Side(std::int64_t work_max)
      : core(PlantedTaskBug::none, nothing_kept(), {}, nullptr, work_max) {}

  void hear(const Event& event, Instant now) {
    said.clear();
    begun.clear();
    ended.clear();
    std::deque<Event> events = {event};
    while (!events.empty()) {
      Effects effects;
      core.step(events.front(), effects);
      events.pop_front();
      ++steps;
      ASSERT_EQ(core.check(), "");
      for (const Effect& effect : effects) {
        look(effect, now, &events);
      }
    }
    std::sort(said.begin(), said.end());
    std::sort(begun.begin(), begun.end());
    std::sort(ended.begin(), ended.end());
  }

  Core core;
  std::vector<std::string> said;                           // to the master
  std::vector<std::pair<std::string, std::string>> begun;  // tasks, and their agents
  std::vector<std::pair<std::string, std::string>> ended;
  std::size_t steps = 0;

 private:
  void look(const Effect& effect, Instant now, std::deque<Event>* events) {
    if (const auto* store = std::get_if<Store>(&effect)) {
      events->push_back(Stored{now, store->serial});
    } else if (const auto* plan = std::get_if<StorePlan>(&effect)) {
      events->push_back(Stored{now, plan->serial});
    } else if (const auto* past = std::get_if<StorePast>(&effect)) {
      events->push_back(Stored{now, past->serial});
    } else if (const auto* intent = std::get_if<StoreIntent>(&effect)) {
      events->push_back(Stored{now, intent->serial});
    } else if (std::holds_alternative<Continue>(effect)) {
      events->push_back(GoOn{now});
    } else if (const auto* accept = std::get_if<Accept>(&effect)) {
      say(effect);
      for (const AppLaunch& app : accept->apps) {
        for (const TaskLaunch& task : app.tasks) {
          begun.emplace_back(task.task_id, accept->agent_id);
        }
      }
    } else if (const auto* kill = std::get_if<Kill>(&effect)) {
      say(effect);
      ended.emplace_back(kill->task_id, kill->agent_id);
    } else if (std::holds_alternative<Decline>(effect)) {
      say(effect);
    }
  }
  void say(const Effect& effect) {
    std::ostringstream line;
    line << effect;
    said.push_back(line.str());
  }
};

class Wishes {
 public:
  explicit Wishes(std::uint64_t seed) : prng_(seed) {}

  App app() {
    App app;
    app.name = "app-" + std::to_string(prng_.below(12));
    app.command = prng_.chance(1, 2) ? "x" : "y";
    app.cpus_milli = static_cast<std::int64_t>(100 * prng_.between(1, 12));
    app.instances = static_cast<std::uint32_t>(prng_.below(8));
    app.ports.resize(prng_.below(3));
    if (prng_.chance(1, 4)) {
      app.constraints.push_back({"hostname", Constraint::Operator::unique, ""});
    }
    if (prng_.chance(1, 4)) {
      app.constraints.push_back({"zone", Constraint::Operator::group_by, "3"});
    }
    app.keeps = prng_.chance(1, 6) ? Keeps::volumes : Keeps::nothing;
    app.surplus_max_milli = prng_.chance(1, 2) ? 1000 : 0;
    return app;
  }

  Offers offers(Instant now) {
    Offers some{now, {}, now.millis()};
    const std::uint64_t count = prng_.between(1, 15);
    for (std::uint64_t i = 0; i < count; ++i) {
      const std::string agent = "a" + std::to_string(prng_.below(20));
      Offer offer;
      offer.id = "o" + std::to_string(++offers_);
      offer.agent_id = offer.agent_name = agent;
      offer.scalars = {{"cpus", static_cast<std::int64_t>(500 * prng_.between(1, 6))},
                       {"mem", 2'000'000}};
      offer.ports = {{31000, 31000 + static_cast<std::uint32_t>(prng_.below(5))}};
      offer.traits = {{"hostname", agent}, {"zone", "z" + agent.substr(agent.size() - 1)}};
      some.offers.push_back(std::move(offer));
    }
    return some;
  }

  Prng& prng() { return prng_; }

 private:
  Prng prng_;
  std::uint64_t offers_ = 0;
};

// Everything that `whole` and `parts` say and know must be the same.
void compare(Side& whole, Side& parts, const Event& event, Instant now) {
  whole.hear(event, now);
  parts.hear(event, now);
  ASSERT_EQ(whole.said, parts.said);
  ASSERT_EQ(whole.core.digest(), parts.core.digest());
}

void play(std::uint64_t seed, std::int64_t work_max, std::size_t* steps) {
  Wishes wishes(seed);
  Side whole(without_limit);
  Side parts(work_max);
  Instant now = Instant::from_millis(1);
  const auto hear = [&](const Event& event) { compare(whole, parts, event, now); };
  hear(Lead{now, "t", {}});
  hear(Subscribed{now});
  for (int i = 0; i < 60 && !testing::Test::HasFatalFailure(); ++i) {
    now = now + Duration::millis(wishes.prng().between(1, 4000));
    if (wishes.prng().chance(1, 3)) {
      Deploy change{now, 0, "d" + std::to_string(i), whole.core.next_version_ms(), true};
      change.apps = {wishes.app()};
      hear(change);
    } else {
      hear(wishes.offers(now));
    }
    const auto begun = whole.begun;
    for (const auto& [task, agent] : begun) {
      const bool fails = wishes.prng().chance(1, 10);
      hear(Update{now, task, agent, fails ? TaskState::failed : TaskState::running, "u", "", ""});
    }
    const auto ended = whole.ended;
    for (const auto& [task, agent] : ended) {
      hear(Update{now, task, agent, TaskState::killed, "u", "", ""});
    }
    hear(Tick{now});
  }
  *steps += parts.steps - whole.steps;
}

TEST(ServicesCore, offers_are_matched_in_parts_as_they_are_at_once) {
  std::size_t more_steps = 0;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    constexpr std::int64_t budgets[] = {1, 60, 300, 2000};
    SCOPED_TRACE("seed " + std::to_string(seed));
    play(seed, budgets[seed % 4], &more_steps);
    if (HasFailure()) {
      return;
    }
  }
  EXPECT_GT(more_steps, 1000U);  // or nothing was done in parts
}

// While a round goes on its offers may be taken back, or all be void.
TEST(ServicesCore, an_offer_that_is_taken_back_in_the_middle_of_its_round_runs_nothing) {
  Core core(PlantedTaskBug::none, nothing_kept(), {}, nullptr, 1);
  const Instant now = Instant::from_millis(1);
  Effects effects;
  core.step(Lead{now, "t", {}}, effects);
  core.step(Subscribed{now}, effects);
  App app;
  app.name = "web";
  app.command = "x";
  app.instances = 2;
  Deploy change{now, 0, "d", core.next_version_ms()};
  change.apps = {app};
  core.step(change, effects);
  for (int i = 0; i < 100; ++i) {
    core.step(GoOn{now}, effects);  // its record
  }
  Offers offers{now, {}};
  for (const char* agent : {"a", "b"}) {
    offers.offers.push_back(
        Offer{std::string("o-") + agent, agent, agent, {{"cpus", 1000}, {"mem", 1'000'000}}, {}});
  }
  core.step(offers, effects);
  const auto task_on = [&core](const std::string& agent) {
    std::size_t count = 0;
    for (const auto& [index, instance] : core.apps().at("web").instances) {
      count += instance.agent_id == agent && !instance.task_id.empty() ? 1 : 0;
    }
    return count;
  };
  for (int i = 0; i < 30 && task_on("a") == 0; ++i) {
    core.step(GoOn{now}, effects);
  }
  ASSERT_EQ(task_on("a"), 1U);
  core.step(Rescind{now, "o-a"}, effects);
  EXPECT_EQ(task_on("a"), 0U);
  EXPECT_EQ(core.check(), "");
  core.step(Disconnected{now}, effects);
  EXPECT_EQ(task_on("b"), 0U);
  effects.clear();
  for (int i = 0; i < 20; ++i) {
    core.step(GoOn{now}, effects);
    ASSERT_EQ(core.check(), "");
  }
  for (const Effect& effect : effects) {
    EXPECT_FALSE(std::holds_alternative<Accept>(effect));
  }
}

}  // namespace
}  // namespace synod::services::core
