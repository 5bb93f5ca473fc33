// The real scheduler on model agents, for the tests of the forecasts.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <memory>

#include "orchestration/services/core/health.h"
#include "orchestration/services/core/requests.h"
#include "orchestration/services/forecast/loss_forecast.h"
#include "orchestration/services/forecast/preemption_plan.h"
#include "orchestration/services/forecast/rebalancer.h"
#include "orchestration/services/forecast/replacement_forecast.h"

namespace synod::services::forecast {

using core::App;

inline App service(const std::string& name, std::uint32_t instances,
                   std::int64_t cpus_milli = 100) {
  App app;
  app.name = name;
  app.command = "serve";
  app.instances = instances;
  app.cpus_milli = cpus_milli;
  return app;
}

inline App with_named_volume(App app) {
  app.keeps = core::Keeps::volumes;
  return app;
}

// A master and agents with two CPUs each. Tasks run at once.
class Forecasts : public testing::Test {
 protected:
  Forecasts() {
    step(core::Lead{now_, "t", {}});
    step(core::Subscribed{now_});
  }

  core::Offer& join(const std::string& name, const std::string& zone = "") {
    agents_[name] = {"",
                     name,
                     name,
                     {{"cpus", 2000}, {"mem", 4'000'000}, {"disk", 1'000'000}},
                     {{31000, 31009}},
                     name};
    agents_[name].traits = {{"hostname", name}, {"@agent", name}};
    if (!zone.empty()) {
      agents_[name].traits["@zone"] = zone;
    }
    return agents_[name];
  }
  void join_three() {
    for (const char* name : {"a1", "a2", "a3"}) {
      join(name);
    }
  }
  void lose(const std::string& agent) {
    agents_.erase(agent);
    for (const auto& [id, task] : std::map(tasks_)) {
      if (task.agent == agent) {
        tasks_.erase(id);
        core::Update update{now_, id, agent, core::TaskState::lost, "", "", "master", wall()};
        update.agent_gone = true;
        step(update);
      }
    }
    step(core::AgentLost{now_, agent});
    pass(10);
  }
  void deploy(std::vector<App> apps) {
    const std::int64_t at_ms = std::max(wall(), core_.next_version_ms());
    step(core::Deploy{now_, 1, "d" + std::to_string(at_ms), at_ms, true, std::move(apps)});
    pass(10);
  }
  void pass(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      now_ = now_ + Duration::seconds(1);
      step(core::Offers{now_, offers(), wall()});
      step(core::Tick{now_});
    }
  }
  void step(const core::Event& event) {
    queue_.push_back(event);
    for (const bool is_first = queue_.size() == 1; is_first && !queue_.empty();
         queue_.pop_front()) {
      core::Effects effects;
      core_.step(queue_.front(), effects);
      for (const core::Effect& effect : effects) {
        std::visit([this](const auto& one) { perform(one); }, effect);
      }
    }
  }

  SnapshotPtr snapshot() {
    const auto made = std::make_shared<Snapshot>();
    for (const core::Offer& offer : offers()) {
      made->nodes.push_back(core::node_of(std::make_shared<core::Offer>(offer)));
      made->nodes.back().may_reserve = true;
      made->registered_at[offer.agent_id] = 1;
    }
    return made;
  }
  std::vector<Loss> forecast(std::vector<AgentIds> lost) {
    LossForecast run(core_, snapshot(), std::move(lost));
    while (run.step()) {
    }
    return run.losses();
  }
  Loss loss_of(const std::string& agent) { return forecast({AgentIds{agent}}).front(); }
  void lead_with_checks() {
    step(core::Lead{.now = now_, .token = "u", .checks_replacements = true});
    step(core::Subscribed{now_});
  }
  // Time passes, and the questions about replacements are answered.
  void check_for(int seconds, const std::string& cordoned = "") {
    for (int i = 0; i < seconds; ++i) {
      Snapshot current = *snapshot();
      for (placement::Node& node : current.nodes) {
        node.availability =
            node.id == cordoned ? placement::Availability::drained : node.availability;
      }
      ReplacementForecast run(core_, current);
      std::vector<core::ReplacementsChecked> answers;
      for (const auto& [name, tasks] : core_.unchecked()) {
        const core::Core::Entry& entry = core_.apps().at(name);
        answers.push_back({now_, name, entry.app.version, run.obstacles(entry, tasks)});
      }
      for (const core::ReplacementsChecked& answer : answers) {
        step(answer);
      }
      pass(1);
    }
  }
  void end_slow_kills() {
    for (const core::Kill& kill : std::exchange(slow_kills_, std::nullopt).value_or(Kills())) {
      perform(kill);
    }
  }
  std::string progress(const std::string& app) const {
    const core::Core::Entry& entry = core_.apps().at(app);
    const core::Census census = core::census_of(entry);
    return std::to_string(census.updated) + " of " + std::to_string(census.ready) + " " +
           core::health_of(entry, census).cause.reason;
  }
  // One look of the rebalancer; how many moves it began.
  std::size_t rebalance() {
    rebalancer_.hear_agents(std::to_string(agents_.size()));
    if (!rebalancer_.review(core_, true, now_)) {
      return 0;
    }
    ++plans_;
    RebalancePlan plan(core_, *snapshot(), rebalancer_.limits(*snapshot(), now_));
    while (plan.step()) {
    }
    for (const PlannedMove& move : plan.moves()) {
      step(core::MoveInstance{now_, move.app, move.index, move.to_id, move.to});
    }
    rebalancer_.started(plan.moves());
    return plan.moves().size();
  }
  std::size_t rebalance_for(int seconds) {
    std::size_t moves = 0;
    for (int i = 0; i < seconds; i += 5) {
      moves += rebalance();
      pass(5);
    }
    return moves;
  }

  // Time passes with preemption, and tasks with the command "crash" fail at once.
  struct Harm {
    std::size_t victims = 0;
    std::size_t fewest = SIZE_MAX;  // tasks of the watched app
  };
  Harm preempt_for(int seconds, const std::string& watched) {
    Harm harm;
    for (int i = 0; i < seconds; ++i) {
      const auto current = std::make_shared<Snapshot>(*snapshot());
      current->asked_at = now_;
      PreemptionPlan plan(core_, current, core_.occupancy().revision(), false);
      for (std::optional<core::Preempt> decided; plan.step(now_, &decided); decided.reset()) {
        if (decided) {
          harm.victims += decided->nomination.value_or(core::Nomination()).victims.size();
          step(*decided);
        }
      }
      pass(1);
      std::size_t running = 0;
      for (const auto& [id, task] : std::map(tasks_)) {
        const auto [entry, instance] = core_.look_up(id);
        running += entry->app.name == watched ? 1 : 0;
        if (core::Core::ran(*entry, *instance).command == "crash") {
          tasks_.erase(id);
          step(core::Update{now_, id, task.agent, core::TaskState::failed, "u", "", "", wall()});
        }
      }
      harm.fewest = std::min(harm.fewest, running);
    }
    return harm;
  }

  void crash_all_on(const std::string& agent) {
    for (const auto& [id, task] : std::map(tasks_)) {
      if (task.agent == agent && now_ - core_.look_up(id).second->since > Duration::seconds(12)) {
        tasks_.erase(id);
        step(core::Update{now_, id, agent, core::TaskState::failed, "u", "", "", wall()});
      }
    }
  }

  using Counts = std::map<std::string, std::uint32_t>;
  Counts spread(const std::string& app) const { return core_.apps().at(app).tasks_on; }
  // Loses the agent: each instance must then be where the forecast has put it.
  Loss expect_as_forecast(const std::string& agent) {
    const Loss loss = loss_of(agent);
    lose(agent);
    for (const auto& [name, app] : loss.apps) {
      for (const DisplacedInstance& one : app.instances) {
        const auto& instances = core_.apps().at(name).instances;
        const auto real = instances.find(one.index);
        const bool runs = real != instances.end() && !real->second.task_id.empty();
        EXPECT_EQ(runs ? real->second.agent_name : "", one.to) << name << "." << one.index;
      }
    }
    return loss;
  }

  core::Core core_;
  Rebalancer rebalancer_;
  int plans_ = 0;
  std::size_t fewest_ = SIZE_MAX;  // tasks of all apps, after any was killed
  using Kills = std::vector<core::Kill>;
  std::optional<Kills> slow_kills_;  // their tasks still run

 private:
  struct Task {
    std::string agent;
    std::int64_t cpus_milli = 0;
  };

  std::int64_t wall() const { return 1'000'000 + now_.millis(); }
  std::vector<core::Offer> offers() {
    std::map<std::string, core::Offer> free = agents_;
    for (const auto& [id, task] : tasks_) {
      free.at(task.agent).scalars.subtract("cpus", task.cpus_milli);
    }
    std::vector<core::Offer> all;
    all.reserve(free.size());
    for (const auto& [name, offer] : free) {
      all.emplace_back(offer).id = "o" + std::to_string(++offers_);
    }
    return all;
  }
  void perform(const core::Accept& accept) {
    for (const core::AppLaunch& launch : accept.apps) {
      for (const core::TaskLaunch& task : launch.tasks) {
        tasks_[task.task_id] = {accept.agent_id, launch.app.cpus_milli};
        step(core::Update{now_, task.task_id, accept.agent_id, core::TaskState::running, "u", "",
                          "", wall()});
      }
    }
  }
  void perform(const core::Kill& kill) {
    if (slow_kills_) {
      slow_kills_->push_back(kill);
    } else if (tasks_.erase(kill.task_id) != 0) {
      fewest_ = std::min(fewest_, tasks_.size());
      step(core::Update{now_, kill.task_id, kill.agent_id, core::TaskState::killed, "u", "", "",
                        wall()});
    }
  }
  void perform(const core::Store& store) { step(core::Stored{now_, store.serial}); }
  void perform(const core::Continue& /*effect*/) { step(core::GoOn{now_}); }
  template <typename Other>
  void perform(const Other& /*effect*/) {}

  Instant now_ = Instant::from_millis(1);
  std::deque<core::Event> queue_;
  std::map<std::string, core::Offer> agents_;
  std::map<std::string, Task> tasks_;
  int offers_ = 0;
};

}  // namespace synod::services::forecast
