#include "orchestration/controllers/duties/core/backup_schedule.h"

#include <algorithm>

#include "orchestration/controllers/duties/core/backup_jobs.h"

namespace synod::duties {
namespace {

constexpr Duration node_wait_max = Duration::seconds(30);
constexpr std::int64_t run_ms_max = std::int64_t{24} * 3600 * 1000;
constexpr Duration prune_time_max = Duration::seconds(21'600);
constexpr std::int64_t first_retry_ms = 30'000;

bool is_saved(const BackupSchedule& schedule, const BackupItem& item) {
  return schedule.failures != 0 && item.problem.empty() && item.saved_at >= schedule.cycle_at;
}

void queue_if_due(BackupSchedule& schedule, const BackupJob& job, WallTime now) {
  const BackupJob* earlier = find_job(schedule, BackupJob::Kind::backup, job.path);
  const bool is_under_way = earlier != nullptr && earlier->cycle_at == schedule.cycle_at;
  const std::vector<std::string> ids = apps_of(job);
  const auto has_backup = [&](const auto& id) { return is_saved(schedule, schedule.apps[id]); };
  if (!is_under_way && !std::ranges::all_of(ids, has_backup)) {
    add_job(schedule, job, now);
  }
}

void queue_planned(BackupSchedule& schedule, const std::vector<BackupJob>& planned, WallTime now) {
  std::map<std::string, BackupItem> apps;
  for (const BackupJob& job : planned) {
    for (const std::string& id : apps_of(job)) {
      apps[id] = schedule.apps[id];
    }
    queue_if_due(schedule, job, now);
  }
  schedule.apps = std::move(apps);
  add_job(schedule, {.kind = BackupJob::Kind::prune, .limit = prune_time_max}, now);
}

void end_run(BackupSchedule& schedule, const BackupOutcome& outcome, WallTime now) {
  if (outcome.problem.empty()) {
    schedule.cluster.saved_at = schedule.run_at;
  }
  schedule.cluster.problem = outcome.problem;
  schedule.runs = std::max(schedule.runs, outcome.number);
  if (outcome.planned) {
    queue_planned(schedule, *outcome.planned, now);
    schedule.unprotected = outcome.unprotected;
  }
  schedule.failures += outcome.problem.empty() ? 0 : 1;
  schedule.is_running = false;
  schedule.to_check.clear();
  schedule.run_at = now;
}

void note_node(BackupSchedule& schedule, const std::string& problem) {
  if (problem.empty()) {
    schedule.node_problems.erase(schedule.active_host());
  } else if (!schedule.is_untried) {
    schedule.node_problems[schedule.active_host()] = problem;
  }
}

// All nodes try a new setting, first the one that may create the repository. Otherwise those that
// have failed are checked once in a cycle, so that their warning ends.
void begin_checks(BackupSchedule& schedule, const BackupView& view) {
  schedule.to_check.clear();
  schedule.repository_id.clear();
  if (schedule.is_untried) {
    schedule.to_check.push_back(schedule.host);
  }
  for (const auto& [host, node] : view.nodes) {
    if (host != schedule.host && (schedule.is_untried || (schedule.failures == 0 &&
                                                          schedule.node_problems.contains(host)))) {
      schedule.to_check.push_back(host);
    }
  }
}

void end_check(BackupSchedule& schedule, const BackupOutcome& outcome, WallTime now) {
  std::string problem = outcome.problem;
  if (schedule.repository_id.empty()) {
    schedule.repository_id = outcome.repository_id;
  } else if (problem.empty() && outcome.repository_id != schedule.repository_id) {
    problem = "it finds another repository there than the other nodes";
  }
  note_node(schedule, problem);
  if (schedule.is_untried && !problem.empty()) {
    return end_run(
        schedule, {"the node " + schedule.active_host() + " cannot use the repository: " + problem},
        now);
  }
  schedule.to_check.erase(schedule.to_check.begin());
  schedule.is_untried = schedule.is_untried && !schedule.to_check.empty();
}

bool is_retry_due(const BackupSchedule& schedule, WallTime now) {
  const std::int64_t doublings = std::clamp<std::int64_t>(schedule.failures - 1, 0, 10);
  const auto has_failed = [&schedule](const auto& app) {
    return !app.second.problem.empty() &&
           find_job(schedule, BackupJob::Kind::backup, app.first) == nullptr;
  };
  return schedule.failures != 0 &&
         now.millis >= schedule.run_at.millis + (first_retry_ms << doublings) &&
         (!schedule.cluster.problem.empty() || std::ranges::any_of(schedule.apps, has_failed));
}

// Also after a clock that was far ahead has been corrected.
bool is_cycle_due(const BackupSchedule& schedule, const BackupView& view) {
  const std::int64_t every = schedule.every.millis();
  return schedule.is_requested || view.now.millis <= schedule.cycle_at.millis - every ||
         view.now >= view.cron_at.value_or(WallTime{schedule.cycle_at.millis + every});
}

BackupSchedule advance_run(BackupSchedule schedule, const BackupView& view) {
  const bool has_waited = view.waited >= node_wait_max;
  if (!schedule.is_enabled) {
    schedule.is_running = schedule.is_requested = false;
    cancel_jobs(schedule, view);
    return schedule;
  }
  if (schedule.is_running) {
    if (view.outcome && !schedule.to_check.empty()) {
      end_check(schedule, *view.outcome, view.now);
    } else if (view.outcome) {
      note_node(schedule, view.outcome->problem);
      end_run(schedule, *view.outcome, view.now);
    } else if (has_waited || view.now.millis - schedule.run_at.millis > run_ms_max) {
      end_run(schedule,
              {has_waited ? "its node " + schedule.active_host() + " was lost"
                          : "it took more than a day"},
              view.now);
    }
    return schedule;
  }
  const bool begins_cycle = is_cycle_due(schedule, view);
  const std::string host = next_host(schedule, view);
  const BackupJob* prune = find_job(schedule, BackupJob::Kind::prune);
  if ((!begins_cycle && !is_retry_due(schedule, view.now)) || (host.empty() && !has_waited) ||
      (prune != nullptr && prune->state == BackupJob::State::running)) {
    return schedule;
  }
  if (begins_cycle) {
    schedule.cycle_at = view.now;
    schedule.failures = 0;
  }
  ++schedule.runs;
  schedule.is_requested = false;
  schedule.is_running = true;
  schedule.host = host;
  schedule.run_at = view.now;
  begin_checks(schedule, view);
  if (host.empty()) {
    end_run(schedule, {"no working control plane node has restic"}, view.now);
  }
  return schedule;
}

// A backup is as old as its start, so one that takes longer than the interval is late as it runs.
std::string why_late(const BackupJob* job, WallTime now) {
  if (job == nullptr) {
    return "";
  }
  return std::string(": the next one has been ") +
         (job->state == BackupJob::State::running ? "running" : "queued") + " for " +
         std::to_string((now.millis - job->since.millis) / 1000) + " s";
}

}  // namespace

// In turn: a node that cannot reach the repository shows before it is the only one left.
// The first backup is made where the super user's password is, so that a restore keeps it.
std::string next_host(const BackupSchedule& schedule, const BackupView& view) {
  const bool needs_super =
      !schedule.has_repository() && std::ranges::any_of(view.nodes, [](const auto& one) {
        return one.second.has_super && one.second.has_restic;
      });
  std::vector<std::string> able;
  for (const auto& [host, node] : view.nodes) {
    if (node.has_restic && (node.has_super || !needs_super)) {
      able.push_back(host);
    }
  }
  const auto next = std::ranges::upper_bound(able, schedule.host);
  return able.empty() ? "" : next == able.end() ? able.front() : *next;
}

BackupSchedule advance_schedule(BackupSchedule schedule, const BackupView& view) {
  end_jobs(schedule, view);
  schedule = advance_run(std::move(schedule), view);
  const std::int64_t age = std::abs(view.now.millis - schedule.verified_at.millis);
  // The first waits for the first backups, and a failed one is repeated within an hour.
  const std::int64_t due = std::min<std::int64_t>(
      schedule.verify_every.millis(), schedule.verify_problem.empty() ? INT64_MAX : 3'600'000);
  if (schedule.is_enabled && schedule.has_repository() && due != 0 && age >= due &&
      finished_runs(schedule) != 0 && find_job(schedule, BackupJob::Kind::verify) == nullptr) {
    add_job(schedule, {.kind = BackupJob::Kind::verify}, view.now);
  }
  start_jobs(schedule, view);
  return schedule;
}

// It counts as a failed run: whoever waits sees the reason, and a retry soon clears it.
BackupSchedule resumed_schedule(BackupSchedule previous, const BackupSchedule& failed) {
  previous.runs = failed.runs;
  previous.jobs = failed.jobs;
  previous.last_job = failed.last_job;
  previous.abandoned = failed.abandoned;
  previous.failures = 0;
  end_run(previous, {"the previous setting stays, because " + failed.cluster.problem},
          failed.run_at);
  return previous;
}

std::string problem_of(const BackupSchedule& schedule, const BackupItem& item, WallTime now,
                       const std::string& app) {
  const BackupJob* job = app.empty() ? nullptr : find_job(schedule, BackupJob::Kind::backup, app);
  // Further cycles begin while the first backup of an app hangs.
  const WallTime since = item.saved_at != WallTime() ? item.saved_at
                         : job == nullptr            ? schedule.cycle_at
                                                     : std::min(job->cycle_at, job->since);
  const bool is_late =
      since != WallTime() && now.millis - since.millis > 2 * schedule.every.millis();
  return !schedule.is_enabled    ? ""
         : !item.problem.empty() ? "failed: " + item.problem
         : !item.damage.empty()  ? "cannot be read back: " + item.damage
         : is_late               ? "is late" + why_late(job, now)
                                 : "";
}

}  // namespace synod::duties
