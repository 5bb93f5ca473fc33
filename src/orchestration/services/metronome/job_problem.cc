#include "orchestration/services/metronome/job_problem.h"

#include "orchestration/services/jobs/core.h"

namespace synod::services {

json::Value job_problem(const jobs::Record& record) {
  if (const jobs::Run* run = jobs::blocking_run(record)) {
    return json::Value::object(
        {{"state", "Blocked"},
         {"run", run->id},
         {"since_ms", run->created_at.millis},
         {"message",
          "its run has not ended, so later ones do not start (concurrencyPolicy FORBID)"}});
  }
  if (record.history.last_succeeded || record.history.failed.empty()) {
    return {};
  }
  const jobs::Run& last = record.history.failed.front();
  return json::Value::object({{"state", "Failed"},
                              {"run", last.id},
                              {"since_ms", last.finished_at.millis},
                              {"message", last.why}});
}

}  // namespace synod::services
