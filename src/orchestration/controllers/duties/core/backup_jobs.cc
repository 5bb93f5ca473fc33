#include "orchestration/controllers/duties/core/backup_jobs.h"

#include <algorithm>
#include <tuple>

namespace synod::duties {
namespace {

using JobKind = BackupJob::Kind;
using JobState = BackupJob::State;
using RunningJobs = std::vector<const BackupJob*>;

constexpr std::int64_t queued_ms_max = std::int64_t{24} * 3600 * 1000;
constexpr std::int64_t result_life_ms = 300'000;
// A job that takes long may hang, so it makes way for others after a while.
constexpr std::int64_t new_job_ms = 20'000;
constexpr int new_jobs_per_node = 2;
constexpr int restore_attempts_max = 10;
constexpr int jobs_per_node = 8;
constexpr int jobs_per_namespace = 3;

// "/shop" of "/shop/db". Apps outside any namespace count as one.
std::string backup_namespace(const std::string& path) {
  const std::size_t end = path.find('/', 1);
  return end == std::string::npos ? "" : path.substr(0, end);
}

bool spans_namespaces(const BackupJob& job) {
  return std::ranges::any_of(job.others, [&job](const std::string& other) {
    return backup_namespace(other) != backup_namespace(job.path);
  });
}

bool have_common_app(const BackupJob& one, const BackupJob& other) {
  const auto is_in_other = [&other](const std::string& id) {
    return id == other.path || std::ranges::contains(other.others, id);
  };
  return one.kind == other.kind &&
         (is_in_other(one.path) || std::ranges::any_of(one.others, is_in_other));
}

bool is_restored_by(const BackupJob& restore, const BackupJob& other) {
  const auto top = [](const std::string& path) { return path.substr(0, path.find('/', 1)); };
  return restore.kind == JobKind::restore &&
         (other.kind == JobKind::backup || other.kind == JobKind::restore) &&
         (restore.path == "/" || top(restore.path) == top(other.path) ||
          std::ranges::contains(other.others, top(restore.path), top));
}

// A listing takes no lock, and reads none of the data that pruning rewrites.
bool excludes_pruning(const BackupJob& job, const BackupJob& other) {
  return other.kind == JobKind::prune && job.kind != JobKind::list;
}

bool may_start(const BackupJob& job, const RunningJobs& running) {
  int alike = 0;
  for (const BackupJob* other : running) {
    const bool is_alike =
        other->kind == job.kind && backup_namespace(other->path) == backup_namespace(job.path);
    alike += is_alike ? 1 : 0;
    if (excludes_pruning(job, *other) || excludes_pruning(*other, job) ||
        is_restored_by(job, *other) || is_restored_by(*other, job) ||
        have_common_app(job, *other) || (is_alike && job.suspends && other->suspends)) {
      return false;
    }
  }
  return alike < jobs_per_namespace;
}

// Namespaces take turns, and of equals the earlier run and then the shorter queue comes first.
// Other kinds of jobs keep their positions.
void order_backups(std::vector<BackupJob*>& queued, const RunningJobs& running) {
  std::map<std::string, int> turns;
  for (const BackupJob* job : running) {
    ++turns[backup_namespace(job->path)];
  }
  std::vector<std::pair<int, BackupJob*>> backups;
  for (BackupJob* job : queued) {
    if (job->kind == JobKind::backup) {
      backups.emplace_back(turns[backup_namespace(job->path)]++, job);
    }
  }
  std::ranges::stable_sort(backups, {}, [&turns](const auto& one) {
    return std::tuple(one.first, one.second->run, turns.at(backup_namespace(one.second->path)));
  });
  auto next = backups.begin();
  for (BackupJob*& job : queued) {
    job = job->kind == JobKind::backup ? (next++)->second : job;
  }
}

// The least busy; of equals, the one that has just saved the cluster.
std::string host_for_job(const BackupSchedule& schedule, const BackupView& view,
                         const RunningJobs& running) {
  std::string best;
  int lowest = jobs_per_node;
  const bool all_fail = std::ranges::all_of(
      view.nodes, [&](const auto& one) { return schedule.node_problems.contains(one.first); });
  for (const auto& [host, node] : view.nodes) {
    int all = 0;
    int recent = 0;
    for (const BackupJob* job : running) {
      all += job->host == host ? 1 : 0;
      recent += job->host == host && view.now.millis - job->since.millis < new_job_ms ? 1 : 0;
    }
    if (node.has_restic && recent < new_jobs_per_node && all < jobs_per_node &&
        (all_fail || !schedule.node_problems.contains(host)) &&
        (all < lowest || (all == lowest && host == schedule.host))) {
      best = host;
      lowest = all;
    }
  }
  return best;
}

Duration silence_of(const BackupView& view, const std::string& host) {
  const auto found = view.silences.find(host);
  return found == view.silences.end() ? Duration() : found->second;
}

void abandon(BackupSchedule& schedule, const BackupJob& job, const BackupView& view) {
  if (job.state == JobState::running) {
    schedule.abandoned[job.hostname] = {view.now.millis +
                                        (view.lease - silence_of(view, job.host)).millis()};
  }
}

// A cancelled job runs until its node has heard of that, or its lease has ended.
bool may_have_stray_job(const BackupSchedule& schedule, const BackupView& view) {
  const auto is_wanted = [&schedule](std::int64_t id) {
    return schedule.jobs.contains(id) && schedule.jobs.at(id).state == JobState::running;
  };
  return std::ranges::any_of(schedule.abandoned, [&](const auto& host) {
    const std::int64_t left_ms = host.second.millis - view.now.millis;
    return left_ms > 0 && left_ms <= view.lease.millis() &&
           std::ranges::none_of(view.nodes, [&](const auto& node) {
             return node.second.hostname == host.first &&
                    std::ranges::all_of(node.second.jobs, is_wanted);
           });
  });
}

// Empty while it may go on.
std::string why_given_up(const BackupJob& job, const BackupView& view) {
  const std::int64_t age = view.now.millis - job.since.millis;
  if (job.state == JobState::queued) {
    return age > queued_ms_max ? "it has waited a day for other jobs, or for a node" : "";
  }
  const auto node = view.nodes.find(job.host);
  if (node != view.nodes.end() && node->second.process != job.process) {
    return "the agent of its node " + job.host + " has restarted";
  }
  if (silence_of(view, job.host) >= view.lease) {
    return "its node " + job.host + " was lost";
  }
  return age > job.limit.millis()
             ? "it has not finished within " + std::to_string(job.limit.millis() / 1000) + " s"
             : "";
}

void note_backup(BackupSchedule& schedule, const BackupJob& job, const BackupOutcome& outcome,
                 WallTime now) {
  for (const std::string& id : apps_of(job)) {
    if (const auto app = schedule.apps.find(id); app != schedule.apps.end()) {
      app->second.problem = outcome.problem;
      app->second.is_joint = spans_namespaces(job);
      if (outcome.problem.empty()) {
        app->second.saved_at = outcome.resumed.empty() ? job.since : job.cycle_at;
        app->second.changed = id == job.path ? outcome.changed : "";
      }
    }
  }
  if (!outcome.problem.empty() && job.cycle_at == schedule.cycle_at) {
    schedule.failures = std::max(schedule.failures, job.attempt + 1);
    schedule.run_at = schedule.is_running ? schedule.run_at : now;
  }
}

void note_verification(BackupSchedule& schedule, const BackupOutcome& outcome, WallTime now) {
  schedule.verified_at = now;
  schedule.verify_problem = outcome.problem;
  for (const auto& [id, damage] : outcome.apps) {
    if (id == "/") {
      schedule.cluster.damage = damage;
    } else if (const auto app = schedule.apps.find(id); app != schedule.apps.end()) {
      app->second.damage = damage;
    }
  }
}

void end_job(BackupSchedule& schedule, BackupJob& job, const BackupOutcome& outcome, WallTime now) {
  // Its operations are stored, so another node continues where this one has ended.
  if (job.kind == JobKind::restore &&
      (outcome.waits ? !schedule.is_enabled
                     : !outcome.problem.empty() && !outcome.has_result &&
                           job.attempt < restore_attempts_max)) {
    BackupJob& again = schedule.jobs[++schedule.last_job] = job;
    again.state = JobState::queued;
    again.since = now;
    again.attempt += outcome.waits ? 0 : 1;
    job.request.clear();  // nobody follows it any more
  }
  job.state = JobState::done;
  if (job.kind == JobKind::backup) {
    note_backup(schedule, job, outcome, now);
  } else if (job.kind == JobKind::verify) {
    note_verification(schedule, outcome, now);
  } else if (job.kind == JobKind::prune) {
    schedule.retention_problem = outcome.problem;
    if (outcome.problem.empty()) {
      schedule.abandoned.clear();
    }
  }
  job.problem = outcome.problem;
  job.since = now;
}

// Whoever restores does not wait for a backup, which may hang, or for pruning, which may take
// hours. That is repeated afterwards. restic's pruning can be interrupted at any point.
void make_way_for_restores(BackupSchedule& schedule, const BackupView& view) {
  for (const auto& [id, restore] : schedule.jobs) {
    if (restore.kind != JobKind::restore || restore.state != JobState::queued) {
      continue;
    }
    for (auto& [other, job] : schedule.jobs) {
      const bool is_backup = job.kind == JobKind::backup && is_restored_by(restore, job);
      if (job.state == JobState::running && (is_backup || job.kind == JobKind::prune)) {
        abandon(schedule, job, view);
        if (is_backup) {
          end_job(schedule, job, {"it has made way for a restore"}, view.now);
        } else {
          BackupJob again = job;
          again.state = JobState::queued;
          job.state = JobState::done;
          add_job(schedule, std::move(again), view.now);
        }
      }
    }
  }
}

}  // namespace

std::vector<std::string> apps_of(const BackupJob& job) {
  std::vector<std::string> ids = job.others;
  ids.push_back(job.path);
  return ids;
}

void add_job(BackupSchedule& schedule, BackupJob job, WallTime now) {
  job.since = now;
  job.run = schedule.runs;
  job.attempt = job.is_requested() ? 0 : schedule.failures;
  job.cycle_at = schedule.cycle_at;
  for (auto& [id, other] : schedule.jobs) {
    if (!job.is_requested() && !other.is_requested() && other.state == JobState::queued &&
        other.kind == job.kind && other.path == job.path) {
      job.since = other.since;
      job.run = other.run;
      other = std::move(job);
      return;
    }
  }
  schedule.jobs[++schedule.last_job] = std::move(job);
}

void end_jobs(BackupSchedule& schedule, const BackupView& view) {
  for (auto& [id, job] : schedule.jobs) {
    if (job.state == JobState::done) {
      continue;
    }
    if (const auto outcome = view.job_outcomes.find(id); outcome != view.job_outcomes.end()) {
      end_job(schedule, job, outcome->second, view.now);
    } else if (const std::string why = why_given_up(job, view); !why.empty()) {
      abandon(schedule, job, view);
      end_job(schedule, job, {why}, view.now);
    }
  }
  make_way_for_restores(schedule, view);
  std::erase_if(schedule.jobs, [&view](const auto& one) {
    const BackupJob& job = one.second;
    return job.state == JobState::done &&
           (!job.is_requested() || std::abs(view.now.millis - job.since.millis) > result_life_ms);
  });
}

void start_jobs(BackupSchedule& schedule, const BackupView& view) {
  if (may_have_stray_job(schedule, view)) {
    return;
  }
  RunningJobs running;
  std::vector<BackupJob*> queued;
  for (auto& [id, job] : schedule.jobs) {
    if (job.state == JobState::running) {
      running.push_back(&job);
    } else if (job.state == JobState::queued && !schedule.is_untried) {
      queued.push_back(&job);
    }
  }
  order_backups(queued, running);
  std::ranges::stable_partition(queued, &BackupJob::is_requested);
  for (BackupJob* job : queued) {
    const auto goes_first = [job](const BackupJob* other) {
      return other->kind == JobKind::backup && other->run <= job->run;
    };
    const bool must_wait = job->kind == JobKind::prune &&
                           (schedule.is_running || std::ranges::any_of(queued, goes_first));
    if (must_wait || !may_start(*job, running)) {
      continue;
    }
    job->host = host_for_job(schedule, view, running);
    if (job->host.empty()) {
      return;
    }
    job->process = view.nodes.at(job->host).process;
    job->hostname = view.nodes.at(job->host).hostname;
    job->state = JobState::running;
    job->since = view.now;
    running.push_back(job);
  }
}

void cancel_jobs(BackupSchedule& schedule, const BackupView& view) {
  for (const auto& [id, job] : schedule.jobs) {
    if (!job.is_requested()) {
      abandon(schedule, job, view);
    }
  }
  std::erase_if(schedule.jobs, [](const auto& one) { return !one.second.is_requested(); });
}

const BackupJob* find_job(const BackupSchedule& schedule, BackupJob::Kind kind,
                          const std::string& app) {
  for (const auto& [id, job] : schedule.jobs) {
    if (job.kind == kind && job.state != JobState::done &&
        (app.empty() || job.path == app || std::ranges::contains(job.others, app))) {
      return &job;
    }
  }
  return nullptr;
}

// Pruning that waits for other jobs does not count.
std::int64_t finished_runs(const BackupSchedule& schedule) {
  std::int64_t finished = schedule.runs - (schedule.is_running ? 1 : 0);
  for (const auto& [id, job] : schedule.jobs) {
    if (job.kind == JobKind::backup ||
        (job.kind == JobKind::prune && job.state == JobState::running)) {
      finished = std::min(finished, job.run - 1);
    }
  }
  return finished;
}

std::vector<std::string> abandoned_locks(const BackupSchedule& schedule, WallTime now) {
  std::vector<std::string> names;
  for (const auto& [name, ended_by] : schedule.abandoned) {
    if (ended_by <= now) {
      names.push_back(name);
    }
  }
  return names;
}

}  // namespace synod::duties
