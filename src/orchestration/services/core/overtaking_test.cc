// Changes that are forced at any moment of the one before, where no machine fails.
#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"
#include "orchestration/services/core/remembered_test.h"
#include "platform/base/prng.h"

namespace synod::services::core {
namespace {

// One app whose tasks take their time to begin, to get healthy and to end. The version "bad" never
// gets healthy. However it is changed, as many serve as are wanted.
class Hurried {
 public:
  explicit Hurried(std::uint64_t seed)
      : prng_(seed),
        instances_(static_cast<std::uint32_t>(prng_.between(1, 4))),
        leaders_fall_(seed % 2 == 0),
        core_(PlantedTaskBug::none, remembered_) {}

  void run() {
    lead();
    put("one");
    pass(Duration::seconds(20));
    for (int i = 0; i < 60 && !testing::Test::HasFailure(); ++i) {
      watches_ = true;
      act();
      pass(Duration::millis(prng_.between(0, 9000)));
      if (prng_.chance(1, 4) && core_.apps().at("web").app.command != "bad") {
        see_it_end();
      }
    }
  }

 private:
  void see_it_end() {
    const Core::Entry& entry = core_.apps().at("web");
    const auto is_done = [&] {
      return !entry.former && core_.plans().empty() && tasks_.size() == instances_;
    };
    for (int i = 0; i < 200 && !is_done(); ++i) {
      pass(Duration::seconds(1));
    }
    ASSERT_TRUE(is_done()) << state();
    for (const auto& [id, task] : tasks_) {
      EXPECT_EQ(task.command, entry.app.command) << id;
    }
  }

  struct Task {
    std::string command;
    std::string agent;
    bool is_checked = false;
    bool runs = false;
    bool is_healthy = false;
    bool is_killed = false;

    bool serves() const { return runs && !is_killed && (!is_checked || is_healthy); }
  };

  void act() {
    constexpr const char* commands[] = {"one", "two", "three", "bad"};
    const std::uint64_t what = prng_.below(8);
    if (leaders_fall_ && prng_.chance(1, 4)) {
      lead();
    }
    if (what == 0) {
      Deploy again = change();
      again.restarted = {"web"};
      step(again);
    } else if (what == 1) {
      step(Leave{now_, 1, agent()});
    } else {
      put(commands[prng_.below(4)]);
    }
    if (leaders_fall_ && prng_.chance(1, 4)) {
      lead();
    }
  }

  std::string agent() { return "A" + std::to_string(prng_.below(2)); }
  Deploy change() {
    return {now_, 1, "d" + std::to_string(++serial_), core_.next_version_ms(), true};
  }

  void put(const std::string& command) {
    App app;
    app.name = "web";
    app.command = command;
    app.instances = instances_;
    // Records have two versions: the next leader judges a third one by the checks of another.
    app.health_checks = command == "two" || command == "bad" || leaders_fall_ ? "a check" : "";
    app.lingers = Duration::seconds(prng_.chance(2, 3) ? 2 : 0);
    app.surplus_max_milli = prng_.chance(1, 2) ? 1000 : 0;
    if (prng_.chance(1, 4)) {
      app.canary = {30};
      app.canary_time = Duration::seconds(3);
    }
    Deploy wish = change();
    wish.apps = {app};
    step(wish);
  }

  void lead() {
    // A task that is told to end says so, which these do not: they end before the next one leads.
    for (const auto& [id, task] : std::map(tasks_)) {
      if (task.is_killed) {
        go_on(id);
      }
    }
    std::vector<Plan> plans;
    for (const auto& [id, plan] : plans_) {
      plans.push_back(plan);
    }
    std::vector<Record> records;
    if (record_) {
      records.push_back(*record_);
    }
    untold_.clear();
    for (const auto& [id, task] : tasks_) {
      untold_.insert(id);
    }
    step(Lead{now_, "t" + std::to_string(++serial_), records, plans});
    wants_offers_ = true;
    step(Subscribed{now_});
  }

  void pass(Duration time) {
    for (const Instant end = now_ + time; now_ < end && !testing::Test::HasFailure();) {
      now_ = now_ + Duration::millis(250);
      step(Tick{now_});
      const std::string where = agent();
      const std::string id = "o" + std::to_string(++serial_);
      if (wants_offers_) {
        step(Offers{now_, {Offer{id, where, where, {{"cpus", 1000}, {"mem", 1'024'000}}, {}}}});
      }
      for (const auto& [task, how] : std::map(tasks_)) {
        const bool has_news = how.is_killed || untold_.contains(task) || !how.serves();
        if (has_news && prng_.chance(1, 3)) {
          go_on(task);
        }
      }
    }
  }

  void go_on(const std::string& id) {
    Task& task = tasks_.at(id);
    Update update{now_, id, task.agent, TaskState::running, "", "", ""};
    untold_.erase(id);
    if (task.is_killed) {
      update.state = TaskState::killed;
      tasks_.erase(id);
    } else {
      task.is_healthy = task.is_checked && task.runs && task.command != "bad";
      task.runs = true;
      update.healthy = task.is_healthy ? std::optional(true) : std::nullopt;
    }
    step(update);
  }

  // The task is gone, and its record has outlived it.
  void answer(const Reconcile& question, std::deque<Event>* events) const {
    for (const auto& [id, where] : question.tasks) {
      if (!tasks_.contains(id)) {
        events->emplace_back(Update{now_, id, where, TaskState::lost, "", "", "master"});
      }
    }
  }

  void step(Event first) {
    std::deque<Event> events = {std::move(first)};
    for (; !events.empty(); events.pop_front()) {
      Effects effects;
      core_.step(events.front(), effects);
      ASSERT_EQ(core_.check(), "");
      for (const Effect& effect : effects) {
        remembered_.hear(effect);
        perform(effect, &events);
      }
      ASSERT_TRUE(!watches_ || serving() >= instances_) << "at " << now_.millis() << state();
    }
  }

  void perform(const Effect& effect, std::deque<Event>* events) {
    if (const auto* store = std::get_if<Store>(&effect)) {
      record_ = store->record;
      events->emplace_back(Stored{now_, store->serial});
    } else if (const auto* plan = std::get_if<StorePlan>(&effect)) {
      plans_[plan->plan.id] = plan->plan;
    } else if (const auto* done = std::get_if<ErasePlan>(&effect)) {
      plans_.erase(done->id);
    } else if (const auto* accept = std::get_if<Accept>(&effect)) {
      for (const AppLaunch& launch : accept->apps) {
        for (const TaskLaunch& task : launch.tasks) {
          tasks_[task.task_id] = {launch.app.command, accept->agent_id,
                                  !launch.app.health_checks.empty()};
        }
      }
    } else if (const auto* kill = std::get_if<Kill>(&effect)) {
      if (tasks_.contains(kill->task_id)) {
        tasks_.at(kill->task_id).is_killed = true;
      }
    } else if (const auto* question = std::get_if<Reconcile>(&effect)) {
      answer(*question, events);
    } else if (std::holds_alternative<Continue>(effect)) {
      events->emplace_back(GoOn{now_});
    } else if (std::holds_alternative<Suppress>(effect) || std::holds_alternative<Revive>(effect)) {
      wants_offers_ = std::holds_alternative<Revive>(effect);
    }
  }

  // Those that answer, and that callers are told of.
  std::size_t serving() const {
    std::size_t count = 0;
    for (const auto& [id, task] : tasks_) {
      const auto [entry, instance] = core_.look_up(id);
      const bool is_listed =
          instance != nullptr && (Core::is_good(*entry, *instance) ||
                                  (untold_.contains(id) && instance->phase == Phase::launching));
      count += task.serves() && is_listed ? 1 : 0;
    }
    return count;
  }

  std::string state() const {
    const Core::Entry& entry = core_.apps().at("web");
    std::string text = " v" + std::to_string(entry.app.version) + " " + entry.app.command;
    for (const auto& [index, instance] : entry.instances) {
      const auto task = tasks_.find(instance.task_id);
      text += std::string("\n") + (is_next(index) ? "next " : "") +
              std::to_string(place_of(index)) + " v" + std::to_string(instance.version) + " " +
              to_string(instance.phase) + " " + (task == tasks_.end() ? "" : task->second.command);
    }
    return text;
  }

  Prng prng_;
  std::uint32_t instances_;
  bool leaders_fall_;
  Remembered remembered_;
  Core core_;
  Instant now_ = Instant::from_millis(1);
  std::optional<Record> record_;
  std::map<std::string, Plan> plans_;
  std::map<std::string, Task> tasks_;
  std::set<std::string> untold_;  // to this leader
  std::uint64_t serial_ = 0;
  bool wants_offers_ = true;
  bool watches_ = false;
};

TEST(ServicesCore, as_many_serve_as_are_wanted_whenever_a_change_is_forced) {
  for (std::uint64_t seed = 1; seed <= 200 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Hurried(seed).run();
  }
}

}  // namespace
}  // namespace synod::services::core
