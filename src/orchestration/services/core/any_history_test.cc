// Random histories of the whole core, against agents and masters that fail.
#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/remembered_test.h"
#include "platform/base/prng.h"

namespace synod::services::core {
namespace {

// A dumb world: agents that run what they are told, lose things, stay away until the master gives
// them up, and return; masters that forget; a leader that changes. In the end, with faults over,
// exactly what is wanted runs, and never was an instance run twice that nobody had called lost.
class World {
 public:
  explicit World(std::uint64_t seed, std::int64_t work_max = without_limit)
      : prng_(seed), core_(PlantedTaskBug::none, remembered_, sizes, nullptr, work_max) {}

  // Also with a global app, one with stable identities, and a run that another app waits for.
  void run_with_all_kinds() {
    has_all_kinds_ = true;
    run();
  }

  void run() {
    lead();
    App job;
    job.name = "job";
    job.command = "x";
    job.restart = RestartPolicy::never;
    step(change({job}));
    deliver(everything);
    for (int i = 0; i < 400; ++i) {
      now_ = now_ + Duration::millis(prng_.between(1, 400));
      if (has_all_kinds_ && prng_.chance(1, 8)) {
        put_other_kind();
      } else {
        act(prng_.below(21));
      }
      // A leader may end with anything undone.
      deliver(prng_.chance(1, 4) ? prng_.below(4) : everything);
    }
    for (const char* agent : agents) {
      come_back(agent, false);
    }
    machines_fail_ = false;
    for (int i = 0; i < 500; ++i) {
      if (has_all_kinds_ && i % 20 == 0) {
        end_one(TaskState::finished, "migrate.");
      }
      now_ = now_ + Duration::millis(500);
      offer();
      step(Tick{now_});
      tell_again();
      deliver(everything);
    }
    for (const auto& [name, entry] : core_.apps()) {
      std::size_t running = 0;
      for (const auto& [id, task] : tasks_) {
        running += id.starts_with(name + ".") ? 1 : 0;
      }
      if (name == "job" && job_lost_) {
        EXPECT_LE(running, 1);
        continue;
      }
      const bool over = (name == "job" && job_ended_) || name == "migrate";
      EXPECT_TRUE(name != "each" || entry.app.instances == 3) << told_of(entry);
      EXPECT_FALSE(entry.former.has_value() && !entry.removed)
          << name << " still changes: " << told_of(entry);
      EXPECT_EQ(running, entry.removed || over ? 0 : entry.app.instances) << name;
      EXPECT_TRUE(entry.after.empty()) << name << " still waits for others";
    }
    EXPECT_LE(core_.plans().size(), job_lost_ ? 1U : 0U) << "a deployment does not end";
  }

 private:
  static constexpr const char* agents[] = {"A1", "A2", "A3"};

  void act(std::uint64_t what) {
    const std::string agent = agents[prng_.below(3)];
    switch (what) {
      case 0: put(prng_.chance(1, 2) ? "web" : "store", 1 + prng_.below(3)); break;
      case 1: put("db", 1 + prng_.below(2)); break;
      case 2: remove(prng_.chance(1, 2) ? "web" : "db"); break;
      case 3: lead(); break;
      case 4:
        step(Disconnected{now_});
        step(Subscribed{now_});
        break;
      case 5: end_one(TaskState::failed); break;
      case 6: end_one(TaskState::lost); break;
      case 7: step(Tick{now_}); break;
      case 18: restart(prng_.chance(1, 2) ? "web" : "store"); break;
      case 19: step(Leave{now_, 1, agent}); break;
      case 20: depend(); break;
      case 8: tell_all(); break;
      case 9: end_one(TaskState::finished); break;
      case 10: away_.emplace(agent, false); break;
      case 11: give_up(agent); break;
      case 12:
      case 13: come_back(agent, prng_.chance(1, 2)); break;
      default: offer(); break;
    }
  }

  Deploy change(std::vector<App> apps) {
    Deploy change{now_, 1, "d" + std::to_string(++changes_), core_.next_version_ms(), true};
    change.apps = std::move(apps);
    return change;
  }
  void remove(const std::string& name) {
    Deploy without = change({});
    without.removed.push_back(name);
    step(without);
  }
  // A group that holds web or nothing, and what it depends on.
  void depend() {
    Deploy groups = change({});
    const char* name = prng_.chance(1, 2) ? "team" : "others";
    groups.groups[name] = std::nullopt;
    if (prng_.chance(2, 3)) {
      groups.groups[name] = std::vector<std::string>(prng_.below(2), "db");
    }
    step(groups);
  }
  void restart(const std::string& name) {
    Deploy again = change({});
    again.restarted.push_back(name);
    step(again);
  }

  void put(const std::string& name, std::uint64_t instances) {
    if (name == "store") {
      homes_.clear();  // places that go, and come back, begin anew
    }
    App app;
    app.name = name;
    app.command = prng_.chance(2, 3) ? "x" : "y";
    app.keeps = name == "store"      ? Keeps::volumes
                : prng_.chance(1, 5) ? Keeps::folders
                                     : Keeps::nothing;
    app.lingers = Duration::seconds(prng_.chance(1, 2) ? 2 : 0);
    app.serving_min_milli = prng_.chance(1, 2) ? 1000 : 500;
    app.surplus_max_milli = prng_.chance(1, 2) ? 1000 : 0;
    app.instances = static_cast<std::uint32_t>(instances);
    app.restarts_max = 1'000'000;
    app.backoff_max = Duration::seconds(2);
    app.oldest_end_first = prng_.chance(1, 2);
    app.dependencies = name == "web" ? std::vector<std::string>{"db"} : std::vector<std::string>();
    std::vector<App> apps = {app};
    if (name == "web" && prng_.chance(1, 2)) {
      app.name = "db";  // both at once: web waits
      app.dependencies.clear();
      apps.push_back(app);
    }
    step(change(std::move(apps)));
  }

  void put_other_kind() {
    App app;
    app.command = prng_.chance(2, 3) ? "x" : "y";
    app.backoff_max = Duration::seconds(2);
    std::vector<App> apps(2, app);
    App& one = apps.front();
    const std::uint64_t kind = prng_.below(3);
    one.name = kind == 0 ? "each" : kind == 1 ? "quorum" : "migrate";
    one.global = kind == 0;
    one.stable_identity = kind == 1;
    one.instances = kind == 1 ? 3 : 1;
    one.keeps_result = one.completes = kind == 2;
    one.restart = kind == 2 ? RestartPolicy::on_failure : RestartPolicy::always;
    apps.back().name = "site";
    apps.back().dependencies = {"migrate"};
    apps.back().conditions["migrate"] = Condition::completed;
    apps.resize(kind == 2 && prng_.chance(1, 2) ? 2 : 1);
    step(change(std::move(apps)));
  }

  void lead() {
    queue_.clear();
    stores_.clear();
    told_.clear();
    remembered_ = durable_;
    std::vector<Record> all;
    written_.clear();
    for (const auto& [name, record] : records_) {
      all.push_back(record);
      all.back().in_blocks = in_blocks_[name];
      written_[name] = record.instances;
    }
    std::vector<Plan> plans;
    for (const auto& [id, plan] : plans_) {
      plans.push_back(plan);
    }
    Lead event{now_, "t" + std::to_string(++leaders_), all, plans, groups_};
    for (const auto& [id, intent] : intents_) {
      event.intents.push_back(intent);
    }
    step(event);
    step(Subscribed{now_});
    if (prng_.chance(1, 2)) {
      deliver_steps();
      see_whole_changes(event.intents);
    }
    tell_again();
  }

  // Whatever takes more than one step is done.
  void deliver_steps() {
    for (int i = 0; i < 10'000 && core_.is_taking(); ++i) {
      step(GoOn{now_});
    }
    EXPECT_FALSE(core_.is_taking());
  }

  // What the leader before had begun is there whole, or something newer is.
  void see_whole_changes(const std::vector<Intent>& intents) {
    for (const Intent& intent : intents) {
      for (const App& app : intent.change->apps) {
        const bool is_newest = std::none_of(intents.begin(), intents.end(), [&](const Intent& one) {
          return one.change->at_ms > intent.change->at_ms;
        });
        const auto entry = core_.apps().find(app.name);
        ASSERT_TRUE(!is_newest || entry != core_.apps().end()) << app.name;
        if (is_newest && entry->second.app.changed_ms <= intent.change->at_ms) {
          EXPECT_EQ(entry->second.app.command, app.command) << app.name;
          EXPECT_TRUE(app.global || entry->second.app.instances == app.instances) << app.name;
          EXPECT_FALSE(entry->second.removed) << app.name;
        }
      }
    }
  }

  // ---- agents. The master says nothing of one that is away until it gives it up.

  bool is_here(const std::string& agent) const { return !away_.contains(agent); }

  // The master that does it may be a new one, which knows of no task there.
  void give_up(const std::string& agent) {
    const auto away = away_.find(agent);
    if (away == away_.end() || away->second) {
      return;
    }
    away->second = true;
    const bool remembers = prng_.chance(1, 2);
    const auto all = tasks_;
    for (const auto& [id, where] : all) {
      if (remembers && where == agent) {
        tell(id, agent, TaskState::lost);
      }
    }
    step(AgentLost{now_, agent});
  }

  void come_back(const std::string& agent, bool told) {
    const auto away = away_.find(agent);
    if (away == away_.end()) {
      return;
    }
    const bool given_up = away->second;
    away_.erase(away);
    const auto all = tasks_;
    for (const auto& [id, where] : all) {
      if (given_up && told && where == agent) {
        tell(id, agent, TaskState::running);
      }
    }
  }

  void tell(const std::string& id, const std::string& agent, TaskState state) {
    if (state == TaskState::lost) {
      called_lost_.insert(id);
      job_lost_ = job_lost_ ||
                  (id.starts_with("job.") && (tasks_.contains(id) || unacknowledged_.contains(id)));
    }
    if (state == TaskState::running && id.starts_with("store.") && core_.look_up(id).second) {
      homes_.emplace(id.substr(0, id.rfind('.')), agent);  // from now on it may hold data
    }
    Update update{now_, id, agent, state, "", "", "master"};
    update.agent_gone = state == TaskState::lost && !is_here(agent);
    step(update);
  }

  // Agents tell of an end until it is acknowledged.
  void tell_again() {
    const auto all = unacknowledged_;
    for (const auto& [id, update] : all) {
      if (is_here(update.agent_id)) {
        step(Update{now_, id, update.agent_id, update.state, "u", "again", ""});
      }
    }
  }

  void offer() {
    Offers offers{now_, {}};
    for (const char* agent : agents) {
      if (is_here(agent)) {
        offers.offers.push_back(Offer{"o" + std::to_string(++offers_),
                                      agent,
                                      agent,
                                      {{"cpus", 1000}, {"mem", 1'024'000}},
                                      {}});
      }
    }
    step(offers);
  }

  void tell_all() {
    const auto all = tasks_;
    for (const auto& [id, agent] : all) {
      if (is_here(agent)) {
        tell(id, agent, TaskState::running);
      }
    }
  }

  // `prefix`: of the task's id; without it any.
  void end_one(TaskState state, const std::string& prefix = "") {
    auto it = tasks_.lower_bound(prefix);
    if (it == tasks_.end() || !it->first.starts_with(prefix)) {
      return;
    }
    std::advance(it, prefix.empty() ? static_cast<long>(prng_.below(tasks_.size())) : 0);
    const auto [id, agent] = *it;
    tasks_.erase(it);
    const Update update{now_, id, agent, state, "u", "by the world", ""};
    unacknowledged_[id] = update;
    job_ended_ = job_ended_ || (id.starts_with("job.") && state != TaskState::lost);
    if (is_here(agent)) {
      step(update);
    }
  }

  void step(const Event& event) {
    Effects effects;
    core_.step(event, effects);
    ASSERT_EQ(core_.check(), "");
    for (const auto& [name, entry] : core_.apps()) {
      const std::string now = told_of(entry);
      const auto [known, is_new] = told_.try_emplace(entry.revision, now);
      ASSERT_EQ(known->second, now) << "users would not be told of a change of " << name;
    }
    for (Effect& effect : effects) {
      remembered_.hear(effect);
      if (auto* store = std::get_if<Store>(&effect)) {
        fill_in(store);
      }
      queue_.push_back(std::move(effect));
    }
  }

  // The instances that were stored before, as whoever keeps records does. The whole must be what
  // the core has at this moment.
  void fill_in(Store* store) {
    std::vector<Instance>& now = store->record.instances;
    std::vector<Instance>& before = written_[store->record.app.name];
    if (store->blocks) {
      EXPECT_TRUE(store->in_blocks);
      for (const Instance& instance : before) {
        if (!store->blocks->contains(sizes.block_of(instance.index))) {
          now.push_back(instance);
        }
      }
      std::sort(now.begin(), now.end(),
                [](const Instance& a, const Instance& b) { return a.index < b.index; });
    }
    before = now;
    std::string stored;
    std::string expected;
    for (const Instance& instance : now) {
      stored += stored_part(instance);
    }
    for (const auto& [index, instance] : core_.apps().at(store->record.app.name).instances) {
      if (!instance.task_id.empty() || !instance.home.empty() || is_over(instance.phase)) {
        expected += stored_part(instance);
      } else if (instance.crashes.count != 0 || instance.nomination) {
        Instance without_agent = instance;
        without_agent.agent_id.clear();
        expected += stored_part(without_agent);
      }
    }
    EXPECT_EQ(stored, expected);
  }

  static std::string told_of(const Core::Entry& entry) {
    std::ostringstream out;
    out << entry.app.name << " " << entry.app.changed_ms << " " << entry.app.version << " "
        << entry.deployment << " " << entry.removed << "\n";
    for (const auto& [index, i] : entry.instances) {
      out << i.task_id << " " << to_string(i.phase) << " " << i.host << " " << i.has_left << " "
          << i.staged_ms << " " << i.started_ms << " " << i.agent_id << " "
          << (i.healthy ? *i.healthy : 2) << " " << Core::ran(entry, i).configured_ms << "\n";
    }
    return out.str();
  }

  static std::string stored_part(const Instance& i) {
    std::ostringstream out;
    out << i.index << " " << i.task_id << " " << i.agent_id << " " << i.version << " " << i.restarts
        << " " << i.ready << " " << i.home << " " << i.lost_task << " " << i.staged_ms << " "
        << i.must_move << " " << i.crashes.count << (is_over(i.phase) ? to_string(i.phase) : "")
        << "\n";
    return out.str();
  }

  // In order, but for records: those take a way, and a time, of their own.
  void deliver(std::size_t most) {
    for (std::size_t i = 0; i < most && !(queue_.empty() && stores_.empty()); ++i) {
      std::deque<Effect>& from =
          queue_.empty() || (!stores_.empty() && prng_.chance(1, 3)) ? stores_ : queue_;
      const Effect effect = std::move(from.front());
      from.pop_front();
      if (&from == &stores_) {
        record(effect);
      } else {
        perform(effect);
      }
    }
  }

  void record(const Effect& effect) {
    durable_.hear(effect);
    if (const auto* store = std::get_if<Store>(&effect)) {
      records_[store->record.app.name] = store->record;
      for (const Instance& instance : store->record.instances) {
        if (store->record.app.completes && instance.phase == Phase::finished &&
            instance.version == store->record.app.version) {
          completed_.insert(store->record.app.configured_ms);
        }
      }
      in_blocks_[store->record.app.name] = store->in_blocks;
      step(Stored{now_, store->serial});
    } else if (const auto* erase = std::get_if<Erase>(&effect)) {
      records_.erase(erase->name);
      step(Stored{now_, erase->serial});
    } else if (const auto* plan = std::get_if<StorePlan>(&effect)) {
      plans_[plan->plan.id] = plan->plan;
      step(Stored{now_, plan->serial});
    } else if (const auto* done = std::get_if<ErasePlan>(&effect)) {
      plans_.erase(done->id);
      step(Stored{now_, done->serial});
    } else if (const auto* past = std::get_if<StorePast>(&effect)) {
      step(Stored{now_, past->serial});
    } else if (const auto* begun = std::get_if<StoreIntent>(&effect)) {
      intents_[begun->intent.change->id] = begun->intent;
      step(Stored{now_, begun->serial});
    } else if (const auto* ended = std::get_if<EraseIntent>(&effect)) {
      intents_.erase(ended->id);
      step(Stored{now_, ended->serial});
    } else if (const auto* group = std::get_if<StoreGroup>(&effect)) {
      if (group->versions.empty()) {
        groups_.erase(group->name);
      } else {
        groups_[group->name] = group->versions;
      }
      step(Stored{now_, group->serial});
    }
  }

  void perform(const Effect& effect) {
    if (std::holds_alternative<Store>(effect) || std::holds_alternative<Erase>(effect) ||
        std::holds_alternative<StorePlan>(effect) || std::holds_alternative<ErasePlan>(effect) ||
        std::holds_alternative<StorePast>(effect) || std::holds_alternative<StoreGroup>(effect) ||
        std::holds_alternative<StoreIntent>(effect) ||
        std::holds_alternative<EraseIntent>(effect)) {
      stores_.push_back(effect);
    } else if (const auto* accept = std::get_if<Accept>(&effect)) {
      if (!is_here(accept->agent_id)) {
        return;  // it never arrives
      }
      for (const AppLaunch& app : accept->apps) {
        for (const TaskLaunch& task : app.tasks) {
          if (machines_fail_ && !task.name.starts_with("job.") && prng_.chance(1, 12)) {
            fail_to_begin(task.task_id, accept->agent_id);
          } else {
            EXPECT_FALSE(app.app.completes && completed_.contains(app.app.configured_ms))
                << task.task_id << " runs a version that has completed";
            launch(task, app.app.version, accept->agent_id);
          }
        }
      }
    } else if (const auto* told = std::get_if<Acknowledge>(&effect)) {
      if (is_here(told->agent_id)) {
        unacknowledged_.erase(told->task_id);
      }
    } else if (const auto* kill = std::get_if<Kill>(&effect)) {
      if (is_here(kill->agent_id)) {
        const bool ran = tasks_.erase(kill->task_id) != 0;
        step(Update{now_, kill->task_id, kill->agent_id, ran ? TaskState::killed : TaskState::lost,
                    ran ? "u" : "", "", ""});
      }
    } else if (const auto* reconcile = std::get_if<Reconcile>(&effect)) {
      answer(*reconcile);
    } else if (std::holds_alternative<Continue>(effect)) {
      step(GoOn{now_});
    }
  }

  void fail_to_begin(const std::string& id, const std::string& agent) {
    Update update{now_, id, agent, TaskState::failed, "u", "no space is left", "agent"};
    update.never_began = true;
    unacknowledged_[id] = update;
    step(update);
  }

  void launch(const TaskLaunch& task, std::uint64_t version, const std::string& agent) {
    EXPECT_FALSE(task.name == "job.1" && job_ended_ && !job_lost_) << "a single run is run again";
    const std::string name = task.name + ".";
    for (const auto& [id, where] : tasks_) {
      // The former version may start again beside one of its own that a newer change has overtaken.
      const Instance* other = core_.look_up(id).second;
      const bool is_overtaken = other != nullptr && is_next(other->index);
      EXPECT_FALSE(id.starts_with(name) && versions_[id] == version && !called_lost_.contains(id) &&
                   !is_overtaken)
          << task.task_id << " is a second one of " << id;
      EXPECT_FALSE(id.starts_with(name) && name.starts_with("quorum."))
          << task.task_id << " has the identity of " << id;
      EXPECT_FALSE(id.starts_with("each.") && name.starts_with("each.") && where == agent &&
                   !called_lost_.contains(id))
          << task.task_id << " runs beside " << id;
      // Whatever anybody believes to be lost: two never write to one volume.
      EXPECT_FALSE(id.starts_with(name) && name.starts_with("store.") && where == agent)
          << task.task_id << " has the volumes of " << id;
    }
    const auto home = homes_.find(task.name);
    EXPECT_TRUE(home == homes_.end() || home->second == agent)
        << task.task_id << " has left its volumes on " << home->second;
    tasks_[task.task_id] = agent;
    versions_[task.task_id] = version;
  }

  void answer(const Reconcile& reconcile) {
    if (reconcile.tasks.empty()) {
      tell_all();
    }
    for (const auto& [id, agent] : reconcile.tasks) {
      const auto away = away_.find(agent);
      if (away != away_.end()) {
        if (away->second) {
          tell(id, agent, TaskState::lost);
        }
        continue;
      }
      // What has ended and is not acknowledged the master still knows.
      const auto ended = unacknowledged_.find(id);
      const TaskState gone = ended == unacknowledged_.end() ? TaskState::lost : ended->second.state;
      tell(id, agent, tasks_.count(id) != 0 ? TaskState::running : gone);
    }
  }

  static constexpr std::size_t everything = 1'000'000;

  static constexpr BlockSizes sizes = {2, 2};

  Prng prng_;
  Remembered remembered_;
  Core core_;
  std::map<std::string, std::vector<Instance>> written_;  // by app
  std::map<std::uint64_t, std::string> told_;             // by revision
  Instant now_ = Instant::from_millis(1);
  std::deque<Effect> queue_;
  std::deque<Effect> stores_;  // on their way to the records
  std::map<std::string, Record> records_;
  std::map<std::string, Plan> plans_;
  std::map<std::string, GroupVersions> groups_;
  std::map<std::string, Intent> intents_;
  std::map<std::string, bool> in_blocks_;  // how records lie
  Remembered durable_;
  std::uint64_t changes_ = 0;
  std::map<std::string, std::string> tasks_;       // what really runs: task -> agent
  std::map<std::string, std::uint64_t> versions_;  // of the app, as launched
  std::map<std::string, bool> away_;               // agents; true: given up
  std::set<std::string> called_lost_;              // tasks
  std::map<std::string, std::string> homes_;       // who has the volumes of an instance
  std::map<std::string, Update> unacknowledged_;   // ends, by task
  std::set<std::int64_t> completed_;               // versions of the run, as recorded
  bool has_all_kinds_ = false;
  bool machines_fail_ = true;  // some starts
  bool job_ended_ = false;     // the single run has been
  bool job_lost_ = false;      // somebody said that it was lost
  std::uint64_t offers_ = 0;
  std::uint64_t leaders_ = 0;
};

TEST(ServicesCore, any_history_ends_with_what_is_wanted_and_never_runs_one_twice) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    World(seed).run();
    if (HasFailure()) {
      return;
    }
  }
}

// Whatever else happens between the steps that a round of offers takes.
TEST(ServicesCore, any_history_ends_well_however_little_is_done_at_once) {
  constexpr std::int64_t budgets[] = {1, 100, 1000, 5000};
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    World(seed, budgets[seed % 4]).run();
    if (HasFailure()) {
      return;
    }
  }
}

TEST(ServicesCore, any_history_keeps_the_promises_of_each_kind_of_app) {
  constexpr std::int64_t budgets[] = {without_limit, 100, 1000, without_limit};
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    World(seed, budgets[seed % 4]).run_with_all_kinds();
    if (HasFailure()) {
      return;
    }
  }
}

}  // namespace
}  // namespace synod::services::core
