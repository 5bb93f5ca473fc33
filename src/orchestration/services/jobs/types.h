// What the core of jobs speaks of: jobs, their runs, what is remembered of these.
//
// Times are WallTime, which schedules are written for; millis 0 is "not".
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/base/instant.h"

namespace synod::services::jobs {

struct Schedule {
  std::string id;
  std::string cron;
  std::string timezone = "UTC";
  // A start that could not be made within this time is given up.
  Duration starting_deadline = Duration::seconds(900);
  bool forbid = false;  // no start while a run is under way
  bool enabled = true;

  friend bool operator==(const Schedule&, const Schedule&) = default;
};

struct Job {
  std::string id;  // labels of a-z, 0-9 and -, parted by dots
  std::string description;
  std::map<std::string, std::string> labels;
  // Runs when all of these have succeeded since its last run. Either these or a schedule.
  std::vector<std::string> dependencies;
  std::optional<Schedule> schedule;
  std::string run;  // what is run, as text: nothing here reads it
  // Whether what fails is tried again, and for how long after the run began; absent: for ever.
  bool retries = false;
  std::optional<Duration> active_deadline;
  std::optional<Duration> timeout;  // from the launch of a run's first task until it is killed
  bool keeps_all_output = false;    // as of apps (orchestration/services/core/types.h)

  friend bool operator==(const Job&, const Job&) = default;
};

enum class TaskState : std::uint8_t { staging, running, finished, failed, lost };
const char* to_string(TaskState state);

struct Task {
  std::string id;
  std::string agent_id;
  TaskState state = TaskState::staging;
  WallTime started_at;
  WallTime finished_at;

  friend bool operator==(const Task&, const Task&) = default;
};

struct Run {
  std::string id;   // "20240501100000a3xy7", unique in its job
  std::string app;  // that carries it
  WallTime due_at;  // by the schedule; 0: nothing but a wish or a dependency began it
  WallTime created_at;
  WallTime start_by;     // given up if no task of it has run by then; 0: it waits for room
  WallTime finished_at;  // 0: under way
  bool started = false;  // a task of it has run
  bool succeeded = false;
  std::string why;             // it failed, or waits
  std::vector<Task> tasks;     // the latest of them
  std::string overrides = {};  // of the job's `run`, as text; dropped when the run ends
  WallTime launched_at = {};   // of its first task
  bool queued = false;         // behind another run, by FORBID: it has no app yet

  friend bool operator==(const Run&, const Run&) = default;
};

struct History {
  std::uint64_t successes = 0;
  std::uint64_t failures = 0;
  WallTime last_success_at;
  WallTime last_failure_at;
  bool last_succeeded = false;
  std::vector<Run> succeeded;  // the latest first
  std::vector<Run> failed;

  friend bool operator==(const History&, const History&) = default;
};

// The last start that was not made.
struct Skipped {
  WallTime due_at;
  std::string why;

  friend bool operator==(const Skipped&, const Skipped&) = default;
};

// Its schedule rests by somebody's wish. What nobody said, or older releases kept, is empty.
struct Pause {
  WallTime since;
  std::string by;
  std::string why;
  bool is_by_file = false;  // so it ends when the file no longer says so

  friend bool operator==(const Pause&, const Pause&) = default;
};

// What is stored of a job: with it the next leader knows which starts are decided, and which runs
// are under way.
struct Record {
  Job job;
  bool removed = false;
  WallTime decided;                           // starts through this time are made or skipped
  std::map<std::string, std::uint64_t> used;  // successes of dependencies that runs have followed
  std::vector<Run> runs;                      // under way
  // Apps of runs that are over, until they are gone; true: a task may still be ending.
  std::map<std::string, bool> leftovers;
  History history;
  Skipped skipped;
  Pause pause;
  // The agent that has the volumes of its runs, from the first run on: id and name.
  std::string home;
  std::string home_name;
  std::string apply_set;  // the directory, or named set of files, that it was last applied from
  // The latest requests with an idempotency key, and the runs that they have started.
  std::vector<std::pair<std::string, std::string>> requests;

  friend bool operator==(const Record&, const Record&) = default;
};

}  // namespace synod::services::jobs
