#include "orchestration/services/jobs/core.h"

#include <gtest/gtest.h>

#include <ctime>
#include <deque>
#include <sstream>

#include "orchestration/services/jobs/starts.h"
#include "platform/base/prng.h"
#include "test/script/script.h"

namespace synod::services::jobs {
namespace {

// Here a time zone is a rule, such as CET-1CEST,M3.5.0,M10.5.0/3.
std::optional<WallTime> starts_of(const Schedule& schedule, WallTime after) {
  const auto zone =
      Zone::from_rule(schedule.timezone == "UTC" ? std::string("UTC0") : schedule.timezone);
  return next_start(*Cron::parse(schedule.cron), *zone, after);
}

std::vector<std::string> list_of(const std::string& text) {
  std::vector<std::string> items;
  std::istringstream in(text);
  for (std::string item; std::getline(in, item, ',');) {
    items.push_back(item);
  }
  return items;
}

// Commands: lead, put JOB cron= rests= by= why= zone= deadline= forbid= retries= active= after=A,B
// timeout=, start JOB, stop JOB, remove JOB, see JOB SIGHT (its newest run), stored N, tick,
// take_over. `at=` is the time in UTC, 2026-03-29T01:00:00 or its last part.
class JobsScript : public script::Handler {
 public:
  std::string run(const script::Command& c) override {
    if (c.has("at")) {
      set_time(c.text("at"));
    }
    Effects effects;
    if (c.verb() == "take_over") {
      Lead lead{now_, "n", {}};
      for (const auto& [id, record] : stored_) {
        lead.records.push_back(record);
      }
      core_.step(lead, effects);
    } else {
      core_.step(event(c), effects);
    }
    std::ostringstream out;
    for (const Effect& effect : effects) {
      if (const auto* store = std::get_if<Store>(&effect)) {
        stored_[store->record.job.id] = store->record;
      } else if (const auto* erase = std::get_if<Erase>(&effect)) {
        stored_.erase(erase->job);
      } else if (const auto* timer = std::get_if<SetTimer>(&effect)) {
        out << "timer " << text_of(timer->at) << "\n";
        continue;
      }
      out << effect << "\n";
    }
    EXPECT_EQ(core_.check(), "");
    return out.str();
  }

 private:
  void set_time(const std::string& text) {
    date_ = text.size() > 8 ? text.substr(0, 11) : date_;
    std::tm time{};
    const std::string whole = text.size() > 8 ? text : date_ + text;
    EXPECT_NE(strptime(whole.c_str(), "%Y-%m-%dT%H:%M:%S", &time), nullptr) << whole;
    now_ = WallTime{timegm(&time) * 1000};
  }
  static std::string text_of(WallTime time) {
    const std::time_t seconds = time.millis / 1000;
    char text[32];
    std::strftime(text, sizeof text, "%m-%d %H:%M:%S", gmtime(&seconds));
    return text;
  }

  Event event(const script::Command& c) const {
    const std::string& verb = c.verb();
    if (verb == "lead") {
      return Lead{now_, "t", {}};
    }
    if (verb == "put") {
      const Must must = core_.find(c.word(0)) == nullptr ? Must::be_new : Must::be_there;
      return Put{now_, 1, job(c), must, c.text("by"), c.text("why")};
    }
    if (verb == "start") {
      return Start{now_, 2, c.word(0)};
    }
    if (verb == "stop") {
      return Stop{now_, 3, c.word(0), newest(c.word(0)).id};
    }
    if (verb == "remove") {
      return Remove{now_, 4, c.word(0), c.text("stop") == "yes"};
    }
    if (verb == "see") {
      return seen(c);
    }
    if (verb == "stored") {
      return Stored{now_, static_cast<std::uint64_t>(std::stoll(c.word(0)))};
    }
    EXPECT_EQ(verb, "tick");
    return Tick{now_, c.text("thorough") == "yes"};
  }

  static Job job(const script::Command& c) {
    Job job;
    job.id = c.word(0);
    job.dependencies = list_of(c.text("after"));
    if (c.has("cron")) {
      job.schedule = Schedule{"s", c.text("cron")};
      job.schedule->timezone = c.text("zone", "UTC");
      job.schedule->starting_deadline = Duration::seconds(c.number("deadline", 900));
      job.schedule->forbid = c.text("forbid") == "yes";
      job.schedule->enabled = c.text("rests") != "yes";
    }
    job.retries = c.text("retries") == "yes";
    if (c.has("timeout")) {
      job.timeout = Duration::seconds(c.number("timeout", 0));
    }
    if (c.has("active")) {
      job.active_deadline = Duration::seconds(c.number("active", 0));
    }
    return job;
  }

  // Under way, or the last that was.
  Run newest(const std::string& job) const {
    const Record& record = core_.jobs().at(job);
    if (!record.runs.empty()) {
      return record.runs.back();
    }
    Run run;
    run.id = "none";
    run.app = record.leftovers.empty() ? "none" : record.leftovers.begin()->first;
    return run;
  }

  Event seen(const script::Command& c) const {
    const std::pair<const char*, Sight> sights[] = {
        {"absent", Sight::absent},     {"refused", Sight::refused},     {"waiting", Sight::waiting},
        {"lost", Sight::lost},         {"launching", Sight::launching}, {"running", Sight::running},
        {"finished", Sight::finished}, {"failed", Sight::failed}};
    Seen event{now_, newest(c.word(0)).app, Sight::absent, c.text("leaves") == "yes", "", "", ""};
    for (const auto& [name, sight] : sights) {
      if (c.word(1) == name) {
        event.sight = sight;
      }
    }
    if (c.has("app")) {
      event.app = c.text("app");
    }
    event.task_id = c.text("task");
    event.agent_id = "A1";
    event.why = c.text("why");
    event.home = c.text("home");
    return event;
  }

  Core core_{starts_of};
  WallTime now_;
  std::string date_ = "2026-01-01T";
  std::map<std::string, Record> stored_;
};

TEST(JobsCore, scripts) {
  script::run_scripts(std::string(SYNOD_SOURCE_DIR) + "/testdata",
                      [] { return std::make_unique<JobsScript>(); });
}

// A dumb world under the core: one log that keeps what was written in order, apps that launch one
// task once they are in it, and leaders that fall with any part of it unwritten. Whatever happens,
// each start of the schedule gives one run, and each run one task.
class JobsWorld {
 public:
  explicit JobsWorld(std::uint64_t seed) : prng_(seed) {}

  void run() {
    lead();
    Job often;
    often.id = "often";
    often.schedule = Schedule{"s", "@every 30s"};
    often.schedule->starting_deadline = Duration::seconds(100'000);
    step(Put{now_, 1, often, Must::be_new});
    Job after;
    after.id = "after";
    after.dependencies = {"often"};
    step(Put{now_, 2, after, Must::be_new});
    write(everything);
    const WallTime began = now_;
    for (int i = 0; i < 300; ++i) {
      now_.millis += prng_.between(1, 12'000);
      act();
    }
    for (int i = 0; i < 20; ++i) {  // the schedule's runs end, and those that follow them
      pass();
    }
    const Record& record = core_.jobs().at("often");
    EXPECT_TRUE(record.runs.empty());
    EXPECT_TRUE(record.leftovers.empty());
    const std::int64_t due = now_.millis / 30'000 - began.millis / 30'000;
    EXPECT_EQ(static_cast<std::int64_t>(starts_.size()) + missed_, due);
    for (const auto& [time, count] : starts_) {
      EXPECT_EQ(count, 1) << "the start at " << time.millis << " had " << count << " runs";
    }
    for (const auto& [app, count] : launches_) {
      EXPECT_EQ(count, 1) << app << " ran " << count << " times";
    }
    const Record& child = core_.jobs().at("after");
    EXPECT_TRUE(child.runs.empty());
    EXPECT_GT(child.history.successes, 0U);
    EXPECT_LE(child.history.successes + child.history.failures, record.history.successes);
  }

 private:
  static constexpr std::size_t everything = SIZE_MAX;
  enum class State { running, finished, failed };

  // What one write changes.
  struct Change {
    std::optional<Record> record;
    std::string erased;
    std::string app;  // created, or dropped
    bool created = false;
  };
  struct Disk {
    std::map<std::string, Record> records;
    std::set<std::string> apps;

    void take(const Change& change) {
      if (change.record) {
        records[change.record->job.id] = *change.record;
      } else if (!change.erased.empty()) {
        records.erase(change.erased);
      } else if (change.created) {
        apps.insert(change.app);
      } else {
        apps.erase(change.app);
      }
    }
  };

  void act() {
    if (prng_.chance(1, 12)) {
      lead();
    }
    step(Tick{now_});
    write(prng_.chance(1, 3) ? prng_.below(4) : everything);
    if (prng_.chance(1, 2)) {
      launch();
    }
    if (prng_.chance(1, 3)) {
      finish(prng_.chance(4, 5) ? State::finished : State::failed);
    }
  }

  void pass() {
    write(everything);
    launch();
    finish(State::finished);
    write(everything);
  }

  // The one before falls with what it has not written.
  void lead() {
    queue_.clear();
    memory_ = disk_;
    Lead event{now_, "t" + std::to_string(++leaders_), {}};
    for (const auto& [id, record] : disk_.records) {
      event.records.push_back(record);
    }
    if (const auto it = disk_.records.find("often"); it != disk_.records.end()) {
      // Of the starts that it is too late for, the latest counts.
      missed_ +=
          std::max<std::int64_t>(now_.millis / 30'000 - it->second.decided.millis / 30'000 - 1, 0);
    }
    step(event);
    const auto apps = core_.apps();
    for (const auto& [app, job] : apps) {
      see(app);
    }
  }

  void step(const Event& event) {
    Effects effects;
    core_.step(event, effects);
    EXPECT_EQ(core_.check(), "");
    std::vector<std::string> dropped;
    for (const Effect& effect : effects) {
      Change change;
      if (const auto* store = std::get_if<Store>(&effect)) {
        change.record = store->record;
      } else if (const auto* erase = std::get_if<Erase>(&effect)) {
        change.erased = erase->job;
      } else if (const auto* create = std::get_if<CreateApp>(&effect)) {
        change.app = create->app;
        change.created = true;
      } else if (const auto* drop = std::get_if<DropApp>(&effect)) {
        change.app = drop->app;
        dropped.push_back(drop->app);
      } else {
        continue;
      }
      memory_.take(change);
      queue_.push_back(std::move(change));
    }
    for (const std::string& app : dropped) {
      see(app);
    }
  }

  void write(std::size_t count) {
    for (; count > 0 && !queue_.empty(); --count) {
      disk_.take(queue_.front());
      queue_.pop_front();
    }
  }

  void see(const std::string& app) {
    Seen event{now_, app, Sight::absent, false, "", "", ""};
    if (memory_.apps.contains(app)) {
      const auto task = tasks_.find(app);
      event.sight = task == tasks_.end()              ? Sight::waiting
                    : task->second == State::running  ? Sight::running
                    : task->second == State::finished ? Sight::finished
                                                      : Sight::failed;
      event.task_id = app + ".1";
    }
    step(event);
  }

  void launch() {
    const auto apps = core_.apps();
    for (const auto& [app, job] : apps) {
      if (!disk_.apps.contains(app) || !memory_.apps.contains(app) || tasks_.contains(app)) {
        continue;
      }
      tasks_[app] = State::running;
      ++launches_[app];
      for (const Run& run : core_.jobs().at(job).runs) {
        if (run.app == app && run.due_at != WallTime()) {
          ++starts_[run.due_at];
        }
      }
      see(app);
    }
  }

  void finish(State how) {
    const auto tasks = tasks_;
    for (const auto& [app, state] : tasks) {
      if (state == State::running) {
        tasks_[app] = how;
        see(app);
      }
    }
  }

  Prng prng_;
  Core core_{starts_of};
  WallTime now_{1'767'225'600'000};
  int leaders_ = 0;
  std::int64_t missed_ = 0;
  std::deque<Change> queue_;
  Disk disk_;
  Disk memory_;  // what the disk will hold once all is written
  std::map<std::string, State> tasks_;
  std::map<std::string, int> launches_;
  std::map<WallTime, int> starts_;
};

TEST(JobsCore, one_run_for_each_start_whatever_leader_falls) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    JobsWorld(seed).run();
    if (testing::Test::HasFailure()) {
      return;
    }
  }
}

// Each is in the job's record, which is written with each change of one.
TEST(JobsCore, a_job_has_so_many_runs_at_once_and_no_more) {
  Core core(starts_of);
  Effects effects;
  core.step(Lead{{1000}, "t", {}}, effects);
  Job job;
  job.id = "queue";
  core.step(Put{{1000}, 1, job}, effects);
  for (std::size_t i = 0; i < runs_max; ++i) {
    core.step(Start{{1000}, 2, "queue"}, effects);
  }
  effects.clear();
  core.step(Start{{1000}, 3, "queue"}, effects);
  ASSERT_EQ(effects.size(), 1U);
  EXPECT_EQ(std::get<Reply>(effects[0]).answer, Answer::conflict);
  EXPECT_EQ(core.jobs().at("queue").runs.size(), runs_max);
  core.step(Stop{{1000}, 4, "queue", core.jobs().at("queue").runs.front().id}, effects);
  core.step(Start{{1000}, 5, "queue"}, effects);
  EXPECT_EQ(core.jobs().at("queue").runs.size(), runs_max);
}

}  // namespace
}  // namespace synod::services::jobs
