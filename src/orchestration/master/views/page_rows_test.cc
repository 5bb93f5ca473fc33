#include "orchestration/master/views/page_rows.h"

#include <gtest/gtest.h>

#include "orchestration/mesos/internal.h"
#include "orchestration/mesos/internal.pb.h"
#include "platform/base/prng.h"
#include "platform/json/value.h"

namespace synod::master {
namespace {

// A cluster that changes at random, as the core shows it: who has not changed keeps its picture.
class World {
 public:
  explicit World(std::uint64_t seed) : prng_(seed) {
    auto framework = std::make_shared<core::FrameworkView>();
    framework->id.value = "F";
    framework->info.name = "apps";
    framework_ = framework;
    for (std::uint64_t i = 0; i < 3; ++i) {
      agents_.push_back(agent(i));
      reports_.subscribed(core::Stream(i + 1), {}, {"10.0.0.1", 1});
      reports_.registered(core::Stream(i + 1), agents_.back()->id);
    }
  }

  void change() {
    const std::uint64_t which = prng_.below(agents_.size());
    if (prng_.below(4) == 0) {
      use(which);
      return;
    }
    auto next = std::make_shared<core::AgentView>(*agents_[which]);
    auto framework = std::make_shared<core::FrameworkView>(*framework_);
    if (next->tasks.empty() || prng_.below(3) == 0) {
      core::TaskView task;
      task.id.value = "t" + std::to_string(++tasks_);
      task.framework.value = "F";
      task.agent = next->id;
      task.state = core::TaskState::staging;
      next->tasks.push_back(task);
    } else {
      auto& tasks = next->tasks.shared();
      const auto at = tasks.begin() + static_cast<long>(prng_.below(tasks.size()));
      core::TaskView task = **at;
      if (task.state == core::TaskState::staging) {
        task.state = core::TaskState::running;
        *at = std::make_shared<core::TaskView>(task);
      } else if (task.state == core::TaskState::running) {
        task.state = prng_.below(2) == 0 ? core::TaskState::failed : core::TaskState::unreachable;
        *at = std::make_shared<core::TaskView>(task);
      } else {
        auto& to = task.state == core::TaskState::failed ? framework->completed_tasks
                                                         : framework->unreachable_tasks;
        to.push_back(*at);
        tasks.erase(at);
      }
    }
    if (!framework->unreachable_tasks.empty() && prng_.below(3) == 0) {  // it is back
      core::TaskView task = framework->unreachable_tasks.back();
      framework->unreachable_tasks.shared().pop_back();
      task.state = core::TaskState::running;
      task.agent = next->id;
      next->tasks.push_back(task);
    }
    agents_[which] = next;
    framework_ = framework;
  }

  PageRows::Round round() {
    core::View view;
    view.frameworks = {framework_};
    for (const auto& agent : agents_) {
      if (prng_.below(8) != 0) {
        view.agents.push_back(agent);
      } else {
        view.unreachable.push_back({agent->id, WallTime{1}});
      }
    }
    Picture picture;
    picture.view = std::make_shared<const core::View>(std::move(view));
    PageRows::Round round;
    round.moment.picture = std::make_shared<const Picture>(std::move(picture));
    round.moment.reports = reports_.now();
    round.with_usage = true;
    return round;
  }

 private:
  static std::shared_ptr<const core::AgentView> agent(std::uint64_t number) {
    auto agent = std::make_shared<core::AgentView>();
    agent->id.value = "S" + std::to_string(number);
    auto info = std::make_shared<core::AgentInfo>();
    info->hostname = "a" + std::to_string(number);
    agent->info = info;
    return agent;
  }

  void use(std::uint64_t which) {
    mesos::internal::AgentCall call;
    call.mutable_usage()->mutable_machine()->set_cpu_busy_permille(
        static_cast<std::uint32_t>(prng_.below(1000)));
    for (const core::TaskView& task : agents_[which]->tasks) {
      auto& executor = *call.mutable_usage()->add_executors();
      executor.mutable_framework_id()->set_value("F");
      executor.mutable_executor_id()->set_value(task.id.value);
      executor.mutable_statistics()->set_timestamp(1);
      executor.mutable_statistics()->set_mem_rss_bytes(prng_.below(9) << 20);
    }
    reports_.heard(core::Stream(which + 1), call);
  }

  Prng prng_;
  std::vector<std::shared_ptr<const core::AgentView>> agents_;
  std::shared_ptr<const core::FrameworkView> framework_;
  AgentReports reports_;
  std::uint64_t tasks_ = 0;
};

using Shown = std::map<std::string, std::map<std::string, std::string>>;

void apply(const PageRows::Answer& answer, Shown& shown, std::string& number) {
  const auto told = answer.find(number);
  if (told == answer.end()) {
    return;  // nothing has changed
  }
  const auto change = json::parse(told->second.piece.text);
  ASSERT_TRUE(change);
  if ((*change)["whole"].as_bool()) {
    shown.clear();
  }
  for (const auto& [kind, rows] : (*change)["set"].members()) {
    for (const auto& [key, row] : rows.members()) {
      shown[kind][key] = json::to_string(row);
    }
  }
  for (const auto& [kind, keys] : (*change)["gone"].members()) {
    for (const json::Value& key : keys.items()) {
      shown[kind].erase(std::string(key.as_string()));
    }
  }
  number = told->second.piece.number;
}

Shown look(PageRows& rows, PageRows::Round round, Shown shown, std::string& number) {
  round.asks.resize(1);
  round.asks[0].since[number] = false;
  apply(rows.go_round(round).answers.at(0), shown, number);
  std::erase_if(shown, [](const auto& one) { return one.second.empty(); });
  return shown;
}

// Rows that are written where something changed are those that are written anew.
TEST(PageRowsTest, what_is_followed_is_what_is_there) {
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    World world(seed);
    PageRows followed("a");
    Shown shown;
    std::string number;
    for (int step = 0; step < 60; ++step) {
      world.change();
      const PageRows::Round round = world.round();
      shown = look(followed, round, shown, number);
      PageRows anew("b");
      std::string none;
      ASSERT_EQ(shown, look(anew, round, {}, none)) << "seed " << seed << ", step " << step;
    }
  }
}

TEST(PageRowsTest, a_scheduler_that_is_silent_for_a_moment_is_believed_again) {
  World world(1);
  PageRows rows("a");
  Shown shown;
  std::string number;
  PageRows::Round round = world.round();
  round.apps = R"({"number":"s-2","whole":true,"set":{"apps":{"web":1},"scheduler":{"state":7}}})";
  shown = look(rows, round, shown, number);
  EXPECT_EQ(shown["scheduler"]["state"], "7");
  round.apps.clear();
  round.apps_trouble = "it does not answer";
  shown = look(rows, round, shown, number);
  EXPECT_NE(shown["scheduler"]["state"].find("it does not answer"), std::string::npos);
  EXPECT_EQ(shown["apps"]["web"], "1") << "what was known stays";
  round.apps = R"({"number":"s-2","whole":false,"set":{},"gone":{}})";
  round.apps_trouble.clear();
  shown = look(rows, round, shown, number);
  EXPECT_EQ(shown["scheduler"]["state"], "7");
}

}  // namespace
}  // namespace synod::master
