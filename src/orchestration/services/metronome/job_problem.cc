#include "orchestration/services/metronome/job_problem.h"

#include "orchestration/services/jobs/core.h"

namespace synod::services {

json::Value job_problem(const jobs::Record& record) {
  if (const jobs::Run* run = jobs::blocking_run(record)) {
    const bool is_lost = !run->why.empty() && !run->tasks.empty() &&
                         run->tasks.back().state == jobs::TaskState::running;
    return json::Value::object(
        {{"state", "Blocked"},
         {"run", run->id},
         {"since_ms", run->created_at.millis},
         {"message", "its run " + (is_lost ? run->why : "has not ended") +
                         ", so later ones do not start (concurrencyPolicy FORBID)"}});
  }
  if (record.history.last_succeeded || record.history.failed.empty()) {
    return {};
  }
  const jobs::Run& last = record.history.failed.front();
  const bool blocks =
      record.leftovers.contains(last.app) && (record.skipped.due_at > last.finished_at ||
                                              (!record.runs.empty() && record.runs.front().queued));
  return json::Value::object({{"state", blocks ? "Blocked" : "Failed"},
                              {"run", last.id},
                              {"since_ms", last.finished_at.millis},
                              {"message", blocks ? "its last run may not have stopped, so later "
                                                   "ones do not start (concurrencyPolicy FORBID)"
                                                 : last.why}});
}

}  // namespace synod::services
