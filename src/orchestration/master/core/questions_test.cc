// Frameworks that ask about thousands of tasks are answered in full, some in each step.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <string>

#include "orchestration/master/core/core.h"

namespace synod::master::core {
namespace {

constexpr std::size_t asked = 1'000;

// What a framework hears, and what one step said at most.
class Questioner {
 public:
  Questioner() : core_(options()) {
    send(Recovered{});
    Subscribe subscribe;
    subscribe.stream = Stream(1);
    subscribe.info.name = "f";
    send(subscribe);
  }

  void send(EventBody body) {
    std::deque<EventBody> events;
    events.push_back(std::move(body));
    while (!events.empty()) {
      Effects effects;
      core_.step(Event{Instant(), WallTime(), std::move(events.front())}, effects);
      events.pop_front();
      std::size_t said = 0;
      for (const Effect& effect : effects) {
        if (const auto* change = std::get_if<ToRegistry>(&effect)) {
          events.push_back(RegistryDone{change->operation});
        } else if (const auto* told = std::get_if<ToFramework>(&effect)) {
          said += hear(*told);
        } else if (std::holds_alternative<Continue>(effect)) {
          events.push_back(Turn{});
        }
      }
      most = std::max(most, said);
    }
  }

  FrameworkId id;
  std::map<TaskId, std::size_t> answers;
  std::size_t most = 0;

 private:
  static Options options() {
    Options options;
    options.master_id = "m";
    return options;
  }
  std::size_t hear(const ToFramework& told) {
    if (const auto* subscribed = std::get_if<Subscribed>(&told.body)) {
      id = subscribed->framework;
    }
    if (const auto* update = std::get_if<Update>(&told.body)) {
      ++answers[update->status.task];
      return 1;
    }
    return 0;
  }

  Core core_;
};

TEST(MasterCore, whoever_asks_about_many_tasks_is_answered_a_few_at_a_time) {
  Questioner framework;
  Reconcile question{framework.id, {}};
  for (std::size_t i = 0; i < asked; ++i) {
    question.tasks.push_back({TaskId{"t" + std::to_string(i)}, AgentId()});
  }
  framework.answers.clear();
  framework.send(question);
  EXPECT_EQ(framework.answers.size(), asked);
  for (const auto& [task, times] : framework.answers) {
    EXPECT_EQ(times, 1U) << task.value;
  }
  EXPECT_LE(framework.most, asked / 4);
}

TEST(MasterCore, whoever_asks_about_all_its_tasks_hears_of_each_once) {
  Questioner framework;
  AgentSubscribe agent;
  agent.stream = Stream(2);
  agent.info.hostname = "a1";
  agent.id.value = "old-S0";
  for (std::size_t i = 0; i < asked; ++i) {
    ReportedTask& task = agent.tasks.emplace_back();
    task.framework = framework.id;
    task.id.value = "t" + std::to_string(i);
  }
  framework.send(agent);
  framework.answers.clear();
  framework.most = 0;
  framework.send(Reconcile{framework.id, {}});
  EXPECT_EQ(framework.answers.size(), asked);
  for (const auto& [task, times] : framework.answers) {
    EXPECT_EQ(times, 1U) << task.value;
  }
  EXPECT_LE(framework.most, asked / 4);
}

}  // namespace
}  // namespace synod::master::core
