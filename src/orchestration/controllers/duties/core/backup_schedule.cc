#include "orchestration/controllers/duties/core/backup_schedule.h"

#include <algorithm>

namespace synod::duties {
namespace {

constexpr Duration node_wait_max = Duration::seconds(30);
constexpr std::int64_t run_ms_max = std::int64_t{24} * 3600 * 1000;
constexpr std::int64_t first_retry_ms = 30'000;

bool is_saved(const BackupSchedule& schedule, const BackupItem& item) {
  return schedule.failures != 0 && item.problem.empty() && item.saved_at >= schedule.cycle_at;
}

void end_run(BackupSchedule& schedule, const BackupOutcome& outcome, WallTime now) {
  bool has_failed = false;
  const auto note = [&](BackupItem& item, const std::string& problem) {
    item = {problem.empty() ? schedule.run_at : item.saved_at, problem};
    has_failed |= !problem.empty();
  };
  note(schedule.cluster, outcome.problem);
  if (outcome.problem.empty()) {
    std::erase_if(schedule.apps,
                  [&](const auto& app) { return !outcome.apps.contains(app.first); });
    for (const auto& [id, problem] : outcome.apps) {
      if (BackupItem& app = schedule.apps[id]; !is_saved(schedule, app)) {
        note(app, problem);
        if (problem.empty() && outcome.resumed.contains(id)) {
          app.saved_at = schedule.cycle_at;  // as old as its oldest part
        }
      }
    }
    schedule.retention_problem = outcome.retention_problem;
  }
  schedule.failures = has_failed ? schedule.failures + 1 : 0;
  schedule.is_running = false;
  schedule.run_at = now;
}

}  // namespace

// In turn: a node that cannot reach the repository shows before it is the only one left.
std::string next_host(const BackupSchedule& schedule, const BackupView& view) {
  std::vector<std::string> able;
  for (const auto& [host, node] : view.nodes) {
    if (node.has_restic && (node.has_super || schedule.has_repository())) {
      able.push_back(host);
    }
  }
  const auto next = std::ranges::upper_bound(able, schedule.host);
  return able.empty() ? "" : next == able.end() ? able.front() : *next;
}

WallTime next_run_at(const BackupSchedule& schedule) {
  const std::int64_t cycle = schedule.cycle_at.millis + schedule.every.millis();
  const std::int64_t doublings = std::clamp<std::int64_t>(schedule.failures - 1, 0, 10);
  const std::int64_t retry = schedule.run_at.millis + (first_retry_ms << doublings);
  return {schedule.failures == 0 ? cycle : std::min(cycle, retry)};
}

BackupSchedule advance_schedule(BackupSchedule schedule, const BackupView& view) {
  const bool has_waited = view.waited >= node_wait_max;
  if (!schedule.is_enabled) {
    schedule.is_running = schedule.is_requested = false;
    return schedule;
  }
  if (schedule.is_running) {
    if (view.outcome) {
      end_run(schedule, *view.outcome, view.now);
    } else if (has_waited || view.now.millis - schedule.run_at.millis > run_ms_max) {
      end_run(schedule,
              {has_waited ? "its node " + schedule.host + " was lost" : "it took more than a day"},
              view.now);
    }
    return schedule;
  }
  // Also after a clock that was far ahead has been corrected.
  const bool begins_cycle =
      schedule.is_requested ||
      std::abs(view.now.millis - schedule.cycle_at.millis) >= schedule.every.millis();
  const std::string host = next_host(schedule, view);
  if ((!begins_cycle && view.now < next_run_at(schedule)) || (host.empty() && !has_waited)) {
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
  if (host.empty()) {
    end_run(schedule,
            {std::string("no working control plane node has restic") +
             (schedule.has_repository() ? "" : " and joined.super")},
            view.now);
  }
  return schedule;
}

std::vector<std::string> skipped_apps(const BackupSchedule& schedule) {
  std::vector<std::string> ids;
  for (const auto& [id, app] : schedule.apps) {
    if (is_saved(schedule, app)) {
      ids.push_back(id);
    }
  }
  return ids;
}

std::string problem_of(const BackupSchedule& schedule, const BackupItem& item, WallTime now) {
  const WallTime since = item.saved_at == WallTime() ? schedule.cycle_at : item.saved_at;
  const bool is_late =
      since != WallTime() && now.millis - since.millis > 2 * schedule.every.millis();
  return !schedule.is_enabled    ? ""
         : !item.problem.empty() ? "failed: " + item.problem
         : is_late               ? "is late"
                                 : "";
}

}  // namespace synod::duties
