// Jobs: begins a run of each when it is due, and says what became of it.
//
// Every run is carried by an app of its own, a single run of services::core, which finds room for
// it, retries it and finds it again after any failure. This core says which app there is to be.
//
// Source      Metronome's behaviour for jobs, schedules and dependencies; kubectl's for missed
//             starts: of several the latest is made up for.
// Invariants  J1 a start is decided once: the record that names the run names the time through
//                which starts are decided.
//             J2 whoever performs the effects makes them durable in their order, as one log would
//                be: no app is there without the record that names its run, no result is lost with
//                its app.
//             J3 an app belongs to one run, and is dropped once that is over.
//             J4 starts in the future are not believed: a clock that was ahead for a moment has
//                decided them.
// Cost        A step touches the jobs that it is about.
// Purity      Same events, same effects; `starts` must be a function of its arguments.
// Threads     Confined to the owning Lane.
#pragma once

#include <functional>
#include <map>
#include <ostream>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "orchestration/services/jobs/types.h"
#include "platform/base/input_limits.h"
#include "platform/base/one_of.h"

namespace synod::services::jobs {

// --- events

// This process leads and has read the records. `token` makes its run ids unlike those of others.
// After it every app of apps() is to be Seen.
struct Lead {
  WallTime now;
  std::string token;
  std::vector<Record> records;
};
enum class Must : std::uint8_t { be_new, be_there };
struct Put {
  WallTime now;
  std::uint64_t request = 0;
  Job job;
  Must must = Must::be_new;
  std::string by = {};                        // who asks for it
  std::string why = {};                       // its schedule rests
  std::optional<std::string> apply_set = {};  // absent: as it is
};
struct Remove {
  WallTime now;
  std::uint64_t request = 0;
  std::string job;
  bool stop_runs = false;
};
// A run, now.
// Some of the records, before Lead: so that ten thousand keep nobody waiting.
struct Learn {
  WallTime now;
  std::vector<Record> records;
};
struct Start {
  WallTime now;
  std::uint64_t request = 0;
  std::string job;
  std::string overrides = {};  // as in Run
  std::string key = {};        // a second Start with it finds the run of the first
};
struct Stop {
  WallTime now;
  std::uint64_t request = 0;
  std::string job;
  std::string run;
};
enum class Sight : std::uint8_t {
  absent,     // there is no such app
  refused,    // it cannot be: `why`
  waiting,    // for room, or for its next try
  lost,       // its task is lost, and it would get another one
  launching,  // the task is on its way
  running,
  finished,
  failed,
};
// What an app looks like, whenever that may have changed.
struct Seen {
  WallTime now;
  std::string app;
  Sight sight = Sight::absent;
  bool leaves = false;  // it is being taken down already
  std::string task_id;  // of launching and running
  std::string agent_id;
  std::string why;  // how the last task ended; of one that waits, for what
  // The agent that has its volumes, if it has any: id and name.
  std::string home = {};
  std::string home_name = {};
};
// The Store or Erase with this serial is durable.
struct Stored {
  WallTime now;
  std::uint64_t serial = 0;
};
struct Tick {
  WallTime now;
  bool thorough = false;  // starts_ may answer otherwise than before: every job is looked at
};

SYNOD_ONE_OF(Event, Learn, Lead, Put, Remove, Start, Stop, Seen, Stored, Tick);

// --- effects

// Replaces the record of the job.
struct Store {
  std::uint64_t serial = 0;
  Record record;
};
struct Erase {
  std::uint64_t serial = 0;
  std::string job;
};
// There is to be an app that runs what the job runs, once.
struct CreateApp {
  std::string app;
  std::string job;
  std::string run;
};
// Its task ends if it still runs.
struct DropApp {
  std::string app;
};
// Send Tick at or after `at`; replaces the timer set before.
struct SetTimer {
  WallTime at;
};
enum class Answer : std::uint8_t { done, no_job, no_run, conflict, invalid };
struct Reply {
  std::uint64_t request = 0;
  Answer answer = Answer::done;
  std::string text;  // what is wrong; of a Start the new run's id
};
// For the log.
struct Note {
  std::string job;
  std::string text;
};

SYNOD_ONE_OF(Effect, Store, Erase, CreateApp, DropApp, SetTimer, Reply, Note);
using Effects = std::vector<Effect>;

inline constexpr std::size_t history_max = 20;  // of each kind
// Of one job, under way or waiting for room: each change of it writes all of them.
inline constexpr std::size_t runs_max = limits::job_runs.value;

// What is wrong with the job regardless of other jobs; "" if nothing is.
std::string definition_error(const Job& job);

// The run because of which a start was skipped or is queued (FORBID); null if there is none.
const Run* blocking_run(const Record& record);

class Core {
 public:
  // The first start that a schedule wants after a time; nullopt: none.
  using Starts = std::function<std::optional<WallTime>(const Schedule&, WallTime after)>;

  explicit Core(Starts starts) : starts_(std::move(starts)) {}

  void step(const Event& event, Effects& effects);

  // Those that are being removed too.
  const std::map<std::string, Record>& jobs() const { return jobs_; }
  // Null if there is none, or it is being removed.
  const Record* find(const std::string& job) const;
  // The job of each app that carries a run, also of one that is over.
  const std::map<std::string, std::string>& apps() const { return apps_; }
  // By its schedule; 0: never, or not by time.
  WallTime next_start(const std::string& job) const;

  std::uint64_t digest() const;
  // Empty, or the first invariant that does not hold.
  std::string check() const;

 private:
  // What a job waits for, and what follows its next record.
  struct Plan {
    WallTime next;   // start by its schedule; 0: none
    WallTime alarm;  // under which it has its timer; 0: none
    bool changed = false;
    std::vector<Effect> after_store;
    std::vector<Reply> replies;
  };

  // core.cc: users, records, time
  void on(const Learn& event, Effects& effects);
  void on(const Lead& event, Effects& effects);
  void look_at_some();
  void on(const Put& event, Effects& effects);
  void on(const Remove& event, Effects& effects);
  void on(const Start& event, Effects& effects);
  void on(const Stop& event, Effects& effects);
  void on(const Stored& event, Effects& effects);
  void on(const Tick& event, Effects& effects);
  std::string wrong_with(const Job& job) const;
  bool leads_to(const std::string& from, const std::string& to, std::set<std::string>& seen) const;
  std::vector<std::string> children_of(const std::string& job) const;
  // Those that it depends on know it from now on, or do not any more.
  void know_child(const Job& job, bool known);
  void settle(Effects& effects);
  void store(const std::string& id, Effects& effects);
  void set_alarm(const std::string& id);
  void set_timer(Effects& effects);

  // runs.cc: their begin and end
  void on(const Seen& event, Effects& effects);
  void see_run(Record& record, std::size_t index, const Seen& event, Effects& effects);
  void see_task(Record& record, Run& run, const Seen& event);
  void begin_due(Record& record, Effects& effects);
  void begin_dependent(Record& record, Effects& effects);
  void begin_queued(Record& record, Effects& effects);
  // When it is killed; 0: never.
  WallTime timeout_of(const Job& job, const Run& run) const;
  void give_up_late(Record& record, Effects& effects);
  WallTime latest_start(const Schedule& schedule, WallTime first) const;
  std::string begin(Record& record, WallTime due, Effects& effects);
  void end(Record& record, std::size_t index, bool succeeded, const std::string& why,
           bool task_may_run, Effects& effects);
  void skip(Record& record, WallTime due, const std::string& why, Effects& effects);
  static bool is_busy(const Record& record);
  Plan& plan(const Record& record) { return plans_.at(record.job.id); }

  const Starts starts_;
  std::map<std::string, Record> jobs_;
  std::map<std::string, Plan> plans_;                      // of each job
  std::map<std::string, std::string> apps_;                // app -> job
  std::map<std::string, std::set<std::string>> children_;  // jobs that depend on each
  std::set<std::string> touched_;                          // jobs looked at before the step ends
  std::optional<std::string> looked_at_;  // the last of all jobs that was; nullopt: all were
  std::set<std::pair<WallTime, std::string>> alarms_;
  std::map<std::uint64_t, std::vector<Reply>> replies_;  // by the serial that they wait for
  std::set<std::string> idle_;                           // apps between two tries
  std::string token_;
  std::uint64_t runs_begun_ = 0;
  std::uint64_t serial_ = 0;
  WallTime now_;
  WallTime timer_;
  WallTime leads_since_;
  bool learning_ = false;
  bool leads_ = false;
};

std::ostream& operator<<(std::ostream& out, const Effect& effect);

}  // namespace synod::services::jobs
