// The begin and end of runs.
#include <algorithm>

#include "orchestration/services/jobs/core.h"
#include "platform/base/checksum.h"
#include "platform/base/text/utc.h"

namespace synod::services::jobs {
namespace {

constexpr std::size_t tasks_max = 10;
// The clocks of two schedulers may differ by as much: what one has started the other does not start
// again.
constexpr Duration clocks_differ_max = Duration::seconds(60);
// A new leader first has to learn which tasks ended while there was none.
constexpr Duration timeout_respite = Duration::seconds(10);
// An app's name has 63 characters: this much, a dash and the run's id.
constexpr std::size_t name_in_app_max = 43;

// "20240501100000", UTC.
std::string digits_of(WallTime time) {
  std::string digits = text::utc_seconds(time);
  std::erase_if(digits, [](char c) { return c < '0' || c > '9'; });
  return digits;
}

std::string letters_of(std::uint64_t number) {
  constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyz0123456789";
  std::string text;
  for (int i = 0; i < 5; ++i) {
    text += letters[number % letters.size()];
    number /= letters.size();
  }
  return text;
}

std::string app_of(const std::string& job, const std::string& run) {
  std::string name = job.substr(0, name_in_app_max);
  std::replace(name.begin(), name.end(), '.', '-');
  while (name.back() == '-') {
    name.pop_back();
  }
  return name + "-" + run;
}

bool is_open(const Task& task) {
  return task.state == TaskState::staging || task.state == TaskState::running;
}

bool forbids_overlap(const Job& job) { return job.schedule && job.schedule->forbid; }

bool has_ending_task(const Record& record) {
  return std::ranges::any_of(record.leftovers, [](const auto& left) { return left.second; });
}

}  // namespace

const Run* blocking_run(const Record& record) {
  if (!forbids_overlap(record.job) || record.runs.empty() || record.runs.front().queued) {
    return nullptr;
  }
  const Run& first = record.runs.front();
  return record.runs.back().queued || record.skipped.due_at > first.created_at ? &first : nullptr;
}

// --- what was seen

void Core::on(const Seen& event, Effects& effects) {
  const auto owner = apps_.find(event.app);
  if (owner == apps_.end()) {
    return;
  }
  Record& record = jobs_.at(owner->second);
  touched_.insert(record.job.id);
  const auto run = std::find_if(record.runs.begin(), record.runs.end(),
                                [&](const Run& r) { return r.app == event.app; });
  if (run != record.runs.end()) {
    see_run(record, static_cast<std::size_t>(run - record.runs.begin()), event, effects);
  } else if (event.sight == Sight::absent || event.sight == Sight::refused) {
    record.leftovers.erase(event.app);
    apps_.erase(owner);
    plan(record).changed = true;
  } else if (!event.leaves) {
    effects.push_back(DropApp{event.app});  // the last leader did not come to it
  }
}

void Core::see_run(Record& record, std::size_t index, const Seen& event, Effects& effects) {
  Run& run = record.runs[index];
  if (run.queued) {
    return;
  }
  see_task(record, run, event);
  if (record.home != event.home && !event.home.empty()) {
    record.home = event.home;
    record.home_name = event.home_name;
    plan(record).changed = true;
  }
  const bool between = event.sight == Sight::waiting || event.sight == Sight::lost;
  if (between && !run.tasks.empty()) {
    idle_.insert(run.app);
  } else {
    idle_.erase(run.app);
  }
  switch (event.sight) {
    case Sight::absent:
      if (run.started) {
        end(record, index, false, "its app was removed", false, effects);
      } else {
        effects.push_back(CreateApp{run.app, record.job.id, run.id});
      }
      return;
    case Sight::lost:
      // It may have run, and is not to run twice.
      if (run.started && !record.job.retries) {
        end(record, index, false, event.why, true, effects);
      }
      return;
    case Sight::refused: end(record, index, false, event.why, false, effects); return;
    case Sight::failed: end(record, index, false, event.why, false, effects); return;
    case Sight::finished: end(record, index, true, "", false, effects); return;
    case Sight::waiting:
    case Sight::launching:
    case Sight::running: run.why = event.why; return;
  }
}

void Core::see_task(Record& record, Run& run, const Seen& event) {
  const bool has_task = event.sight == Sight::launching || event.sight == Sight::running;
  if (!run.tasks.empty() && is_open(run.tasks.back()) &&
      (!has_task || run.tasks.back().id != event.task_id)) {
    Task& task = run.tasks.back();
    task.state = event.sight == Sight::finished ? TaskState::finished
                 : event.sight == Sight::lost   ? TaskState::lost
                                                : TaskState::failed;
    task.finished_at = now_;
  }
  if (!has_task) {
    return;
  }
  if (run.launched_at == WallTime()) {
    run.launched_at = now_;
    plan(record).changed = plan(record).changed || record.job.timeout.has_value();
  }
  if (run.tasks.empty() || run.tasks.back().id != event.task_id) {
    run.tasks.push_back(Task{event.task_id, event.agent_id, TaskState::staging, {}, {}});
    if (run.tasks.size() > tasks_max) {
      run.tasks.erase(run.tasks.begin());
    }
  }
  Task& task = run.tasks.back();
  if (event.sight == Sight::running && task.state == TaskState::staging) {
    task.state = TaskState::running;
    task.started_at = now_;
    run.started = true;
    plan(record).changed = true;
  }
}

// --- what is due

// Whether a run is under way, or a task of one that was given up.
bool Core::is_busy(const Record& record) { return !record.runs.empty() || has_ending_task(record); }

// Runs are in the order of their starts, so those that are queued come last.
void Core::begin_queued(Record& record, Effects& effects) {
  for (Run& run : record.runs) {
    const bool is_next = &run == &record.runs.front() && !has_ending_task(record);
    if (run.queued && (is_next || !forbids_overlap(record.job))) {
      run.queued = false;
      run.why.clear();
      plan(record).changed = true;
      plan(record).after_store.push_back(CreateApp{run.app, record.job.id, run.id});
      effects.push_back(Note{record.job.id, "run " + run.id + " begins"});
    }
  }
}

void Core::begin_due(Record& record, Effects& effects) {
  Plan& plan = this->plan(record);
  plan.next = {};
  if (!record.job.schedule || !record.job.schedule->enabled) {
    return;
  }
  const Schedule schedule = *record.job.schedule;
  if (record.decided.millis > now_.millis + clocks_differ_max.millis()) {
    skip(record, record.decided,
         "a clock was ahead when it was scheduled; runs start on schedule again", effects);
    record.decided = now_;
    plan.changed = true;
  }
  const auto first = starts_(schedule, record.decided);
  if (!first || *first > now_) {
    plan.next = first.value_or(WallTime());
    return;
  }
  const WallTime due = latest_start(schedule, *first);
  record.decided = due;
  plan.changed = true;
  if (due != *first) {
    skip(record, *first, "missed while there was no app scheduler leader, and a later run was due",
         effects);
  }
  if (due.millis + schedule.starting_deadline.millis() < now_.millis) {
    skip(record, due,
         "missed while there was no app scheduler leader, for longer than startingDeadlineSeconds",
         effects);
  } else if (schedule.forbid && is_busy(record)) {
    skip(record, due, "the previous run was still in progress (concurrencyPolicy FORBID)", effects);
  } else if (record.runs.size() >= runs_max) {
    skip(record, due, limits::past(limits::job_runs), effects);
  } else {
    begin(record, due, effects);
  }
  plan.next = starts_(schedule, due).value_or(WallTime());
}

// The last start through now, by halves. Precondition: `first` is one.
WallTime Core::latest_start(const Schedule& schedule, WallTime first) const {
  WallTime found = first;
  std::int64_t end = now_.millis;
  if (const auto second = starts_(schedule, first); !second || *second > now_) {
    return first;  // as nearly always
  }
  while (found.millis < end) {
    const std::int64_t middle = found.millis + (end - found.millis) / 2;
    const auto next = starts_(schedule, WallTime{middle});
    if (next && *next <= now_) {
      found = *next;
    } else {
      end = middle;
    }
  }
  return found;
}

// Once all it depends on has succeeded anew, and its own last run is over.
void Core::begin_dependent(Record& record, Effects& effects) {
  if (record.job.dependencies.empty() || is_busy(record)) {
    return;
  }
  std::map<std::string, std::uint64_t> successes;
  for (const std::string& dependency : record.job.dependencies) {
    const auto parent = jobs_.find(dependency);
    if (parent == jobs_.end() || !parent->second.history.last_succeeded ||
        parent->second.history.successes <= record.used[dependency]) {
      return;
    }
    successes[dependency] = parent->second.history.successes;
  }
  record.used = std::move(successes);
  begin(record, WallTime(), effects);
}

WallTime Core::timeout_of(const Job& job, const Run& run) const {
  if (!job.timeout || run.launched_at == WallTime()) {
    return {};
  }
  const std::int64_t limit = run.launched_at.millis + job.timeout->millis();
  return WallTime{run.launched_at < leads_since_
                      ? std::max(limit, leads_since_.millis + timeout_respite.millis())
                      : limit};
}

void Core::give_up_late(Record& record, Effects& effects) {
  for (std::size_t i = record.runs.size(); i-- > 0;) {
    const Run& run = record.runs[i];
    const auto& deadline = record.job.active_deadline;
    if (!run.started && run.start_by != WallTime() && run.start_by <= now_) {
      end(record, i, false, "no capacity for it within startingDeadlineSeconds", true, effects);
    } else if (deadline && idle_.contains(run.app) &&
               run.created_at.millis + deadline->millis() <= now_.millis) {
      end(record, i, false, "still failing after activeDeadlineSeconds", true, effects);
    } else if (const WallTime at = timeout_of(record.job, run); at != WallTime() && at <= now_) {
      end(record, i, false,
          "killed: it exceeded its timeoutSeconds of " +
              std::to_string(record.job.timeout->seconds()),
          true, effects);
    }
  }
}

// --- begin and end

std::string Core::begin(Record& record, WallTime due, Effects& effects) {
  const std::string& job = record.job.id;
  Run run;
  do {
    run.id = digits_of(now_) + letters_of(hash64(job + token_, ++runs_begun_));
    run.app = app_of(job, run.id);
  } while (apps_.contains(run.app));
  run.due_at = due;
  run.created_at = now_;
  if (due != WallTime()) {
    run.start_by = WallTime{due.millis + record.job.schedule->starting_deadline.millis()};
  }
  apps_[run.app] = job;
  Plan& plan = this->plan(record);
  plan.changed = true;
  run.queued = forbids_overlap(record.job) && is_busy(record);
  if (run.queued) {
    run.why = "queued until the previous run has ended (concurrencyPolicy FORBID)";
  } else {
    plan.after_store.push_back(CreateApp{run.app, job, run.id});
  }
  effects.push_back(Note{job, "run " + run.id + (run.queued ? " is queued" : " begins")});
  record.runs.push_back(run);
  touched_.insert(job);
  return run.id;
}

void Core::end(Record& record, std::size_t index, bool succeeded, const std::string& why,
               bool task_may_run, Effects& effects) {
  Run run = std::move(record.runs[index]);
  record.runs.erase(record.runs.begin() + static_cast<std::ptrdiff_t>(index));
  run.overrides.clear();
  run.queued = false;
  run.succeeded = succeeded;
  run.why = why;
  run.finished_at = now_;
  if (!run.tasks.empty() && is_open(run.tasks.back())) {
    run.tasks.back().state = TaskState::failed;
    run.tasks.back().finished_at = now_;
  }
  idle_.erase(run.app);
  record.leftovers[run.app] = task_may_run;
  Plan& plan = this->plan(record);
  plan.changed = true;
  plan.after_store.push_back(DropApp{run.app});
  effects.push_back(
      Note{record.job.id, "run " + run.id + (succeeded ? " succeeded" : " failed: " + why)});
  History& history = record.history;
  ++(succeeded ? history.successes : history.failures);
  (succeeded ? history.last_success_at : history.last_failure_at) = now_;
  history.last_succeeded = succeeded;
  std::vector<Run>& kept = succeeded ? history.succeeded : history.failed;
  kept.insert(kept.begin(), std::move(run));
  kept.resize(std::min(kept.size(), history_max));
  touched_.insert(record.job.id);
  for (const std::string& child : children_of(record.job.id)) {
    touched_.insert(child);
  }
}

void Core::skip(Record& record, WallTime due, const std::string& why, Effects& effects) {
  record.skipped = Skipped{due, why};
  effects.push_back(Note{record.job.id, "no run for " + digits_of(due) + ": " + why});
}

}  // namespace synod::services::jobs
