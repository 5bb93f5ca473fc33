// A core with simulated agents and records, for tests of whole workloads.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"
#include "orchestration/services/core/health.h"
#include "orchestration/services/core/names.h"

namespace synod::services::core {

// Commands: "ok..." passes its check, "sick" never does, "exit N" ends with N after two seconds,
// "slow" fails after 100.
class Workloads : public testing::Test {
 protected:
  Workloads() {
    for (const char* name : {"a1", "a2", "a3"}) {
      join(name);
    }
    fail_over();
  }

  static App app(const std::string& name, const std::string& command = "ok") {
    App made;
    made.name = name;
    made.command = command;
    made.backoff_max = Duration::seconds(1);
    return made;
  }
  static App once(const std::string& name, const std::string& command) {
    App made = app(name, command);
    made.restart = RestartPolicy::never;
    made.keeps_result = made.completes = true;
    return made;
  }
  static App after(App made, const std::string& other, Condition condition) {
    made.dependencies.push_back(other);
    made.conditions[other] = condition;
    return made;
  }
  static App global(const std::string& command = "ok") {
    App made = app("each", command);
    made.global = true;
    return made;
  }
  static App stable(const std::string& command = "ok") {
    App made = app("zk", command);
    made.stable_identity = true;
    made.instances = 3;
    made.health_checks = "check";
    return made;
  }
  static App publishing(const std::string& name, const std::string& protocol,
                        const std::string& address) {
    App made = app(name);
    made.bridged = true;
    made.ports = {{0, protocol, "", {}, 80, 8080, true, address}};
    return made;
  }

  Offer& join(const std::string& name) {
    return agents_[name] = {"",
                            name,
                            name,
                            {{"cpus", 4000}, {"mem", 4'000'000}, {"disk", 1'000'000}},
                            {{31000, 31009}},
                            name,
                            {{"name", name}}};
  }
  static void set_free(Offer& offer, const char* resource, std::int64_t milli) {
    offer.scalars.subtract(resource, offer.scalars.of(resource));
    offer.scalars.add(resource, milli);
  }
  // Its tasks run on, unheard.
  void lose(const std::string& agent) {
    away_[agent] = now_;
    for (const auto& [id, task] : std::map(tasks_)) {
      if (task.agent == agent) {
        report(id, "");
      }
    }
    step(AgentLost{now_, agent});
  }
  void come_back(const std::string& agent) { away_.erase(agent); }
  void reboot(const std::string& agent) {
    come_back(agent);
    for (const auto& [id, task] : std::map(tasks_)) {
      if (task.agent == agent) {
        Update update{now_, id, agent, TaskState::failed, "u", "", "", wall()};
        update.agent_restarted = true;
        tasks_.erase(id);
        step(update);
      }
    }
  }
  void drain(const std::string& agent) {
    agents_.erase(agent);
    step(Leave{now_, 1, agent});
    pass(10);
    for (const auto& [id, task] : std::map(tasks_)) {
      if (task.agent == agent) {
        end(id, TaskState::killed, true);
      }
    }
  }

  void deploy(std::vector<App> apps, std::vector<std::string> restarted = {}) {
    const std::int64_t at_ms = std::max(wall(), core_.next_version_ms());
    step(Deploy{now_,
                1,
                "d" + std::to_string(at_ms),
                at_ms,
                true,
                std::move(apps),
                {},
                std::move(restarted)});
  }
  // No task has been reported to the new leader yet.
  void elect() {
    Lead lead{now_, "t" + std::to_string(++serial_), {}};
    for (const auto& [name, record] : records_) {
      lead.records.push_back(record);
    }
    for (const auto& [id, plan] : plans_) {
      lead.plans.push_back(plan);
    }
    lead.volumes = std::exchange(next_catalog_, {{}, false, next_catalog_.planted});
    for (const auto& [id, volume] : volumes_) {
      lead.volumes.volumes.push_back(volume);
    }
    lead.at_ms = wall();
    suppressed_ = false;
    roles_.clear();
    step(lead);
  }
  void fail_over() {
    elect();
    step(Subscribed{now_});
  }
  void pass(int seconds) {
    for (int i = 0; i < seconds * 4; ++i) {
      now_ = now_ + Duration::millis(250);
      offer();
      for (const auto& [id, task] : std::map(tasks_)) {
        const Duration age = now_ - task.started;
        if ((task.command.starts_with("exit") && age >= Duration::seconds(2)) ||
            (task.command == "slow" && age >= Duration::seconds(100))) {
          end(id, task.command.starts_with("exit 0") ? TaskState::finished : TaskState::failed);
        }
      }
      step(Tick{now_});
    }
  }
  void step(const Event& event) {
    queue_.push_back(event);
    if (queue_.size() > 1) {
      return;
    }
    for (; !queue_.empty(); queue_.pop_front()) {
      Effects effects;
      core_.step(queue_.front(), effects);
      EXPECT_EQ(core_.check(), "");
      for (const Effect& effect : effects) {
        std::visit([this](const auto& one) { perform(one); }, effect);
      }
    }
  }

  // "1@a1 2@a2"
  std::string where(const std::string& name) const {
    std::multiset<std::string> all;
    for (const auto& [id, task] : tasks_) {
      if (task.app == name) {
        all.insert(std::to_string(task.launch.index) + "@" + task.agent);
      }
    }
    std::string text;
    for (const std::string& one : all) {
      text += (text.empty() ? "" : " ") + one;
    }
    return text;
  }
  Health health(const std::string& name) const {
    return health_of(core_.apps().at(name), census_of(core_.apps().at(name)));
  }
  std::string state(const std::string& name) const {
    return to_string(health(name).state) + (" " + health(name).cause.reason);
  }
  std::string outcome(const std::string& name) const {
    const AppDeployment& last = core_.apps().at(name).status.deployments.back();
    return to_string(last.state) + (last.cause.reason.empty() ? "" : " " + last.cause.reason);
  }

  Core core_;
  Instant now_ = Instant::from_millis(1);
  std::map<std::string, Offer> agents_;
  std::map<std::string, std::vector<TaskLaunch>> launches_;  // by app
  std::map<std::string, std::size_t> most_;                  // tasks of each app at once
  std::size_t fewest_ = SIZE_MAX;                            // tasks of all apps at once
  std::string refusal_;
  std::map<std::string, volumes::Volume> volumes_;  // as stored
  volumes::Stored next_catalog_;
  std::function<void(const App&, const TaskLaunch&, const std::string& agent)> on_launch_;
  std::set<std::string> images_with_volume_;    // by App::container
  std::set<std::string> unfit_;                 // agents on which launches fail
  std::map<std::string, std::string> reports_;  // by App::container, what its tasks say of volumes
  bool tells_lease_ages_ = false;               // which a master of 0.6.0 does not

 private:
  struct Task {
    std::string app;
    std::string command;
    std::string agent;
    TaskLaunch launch;
    Instant started;
    std::vector<std::string> volumes = {};
  };

  std::int64_t wall() const { return 1'000'000 + now_.millis(); }
  std::optional<Duration> lease_age(const std::string& agent) const {
    return tells_lease_ages_ && away_.contains(agent) ? std::optional(now_ - away_.at(agent))
                                                      : std::nullopt;
  }
  void offer() {
    Offers offers{now_, {}, wall()};
    for (const auto& [name, agent] : agents_) {
      if (!suppressed_ && !away_.contains(name) &&
          (agent.folder.empty() || roles_.contains(agent.folder))) {
        offers.offers.emplace_back(agent).id = "o" + std::to_string(++serial_);
      }
    }
    if (!offers.offers.empty()) {
      step(offers);
    }
  }
  void end(const std::string& id, TaskState how, bool drained = false) {
    Update update{now_, id, tasks_.at(id).agent, how, "u", "exit status 3", "", wall()};
    update.drained = drained;
    tasks_.erase(id);
    fewest_ = std::min(fewest_, tasks_.size());
    step(update);
  }
  void report(const std::string& id, const std::string& uuid) {
    const Task& task = tasks_.at(id);
    Update update{now_, id, task.agent, TaskState::running, uuid, "", "", wall()};
    update.volumes = task.volumes;
    if (away_.contains(task.agent)) {
      update.state = TaskState::lost;
      update.agent_gone = true;
      update.lease_age = lease_age(task.agent);
    } else if (unfit_.contains(task.agent)) {
      update.state = TaskState::failed;
      update.never_began = true;
      tasks_.erase(id);
    } else if (task.command != "sick") {
      update.healthy = true;
    }
    step(update);
  }

  void perform(const Accept& accept) {
    for (const AppLaunch& launch : accept.apps) {
      const std::string& name = launch.app.name;
      for (const TaskLaunch& task : launch.tasks) {
        tasks_[task.task_id] = {name, launch.app.command, accept.agent_id, task, now_};
        if (images_with_volume_.contains(launch.app.container)) {
          tasks_[task.task_id].volumes = {as_word(task.name) + ".anonymous.data"};
        } else if (reports_.contains(launch.app.container)) {
          tasks_[task.task_id].volumes = {reports_.at(launch.app.container)};
        }
        launches_[name].push_back(task);
        if (on_launch_) {
          on_launch_(launch.app, task, accept.agent_id);
        }
        const auto count =
            std::ranges::count_if(tasks_, [&](const auto& one) { return one.second.app == name; });
        most_[name] = std::max(most_[name], static_cast<std::size_t>(count));
        report(task.task_id, "u");
      }
    }
  }
  void perform(const Kill& kill) {
    if (tasks_.contains(kill.task_id) && !away_.contains(kill.agent_id)) {
      end(kill.task_id, TaskState::killed);
    }
  }
  void perform(const Reconcile& reconcile) {
    for (const auto& [id, agent] : reconcile.tasks) {
      if (tasks_.contains(id)) {
        report(id, "");
      } else {
        Update unknown{now_, id, agent, TaskState::lost, "", "", "master"};
        unknown.lease_age = lease_age(agent);
        step(unknown);
      }
    }
  }
  void perform(const Store& store) {
    records_[store.record.app.name] = store.record;
    step(Stored{now_, store.serial});
  }
  void perform(const Erase& erase) { records_.erase(erase.name); }
  void perform(const StoreVolume& store) {
    volumes_.erase(store.id);
    if (store.volume) {
      volumes_[store.id] = *store.volume;
    }
  }
  void perform(const StorePlan& store) { plans_[store.plan.id] = store.plan; }
  void perform(const ErasePlan& erase) { plans_.erase(erase.id); }
  void perform(const Suppress& /*effect*/) { suppressed_ = true; }
  void perform(const Revive& revive) {
    suppressed_ = false;
    roles_ = revive.folders;
  }
  void perform(const Reply& reply) { refusal_ = reply.error; }
  void perform(const Continue& /*effect*/) { step(GoOn{now_}); }
  template <typename Other>
  void perform(const Other& /*effect*/) {}

  std::deque<Event> queue_;
  std::map<std::string, Record> records_;
  std::map<std::string, Plan> plans_;
  std::map<std::string, Task> tasks_;
  std::map<std::string, Instant> away_;  // since when
  std::set<std::string> roles_;
  bool suppressed_ = false;
  int serial_ = 0;
};

}  // namespace synod::services::core
