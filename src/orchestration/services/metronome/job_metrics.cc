#include "orchestration/services/metronome/job_metrics.h"

namespace synod::services {

void write_job_metrics(const jobs::Core& core, http::MetricsWriter& out) {
  const auto write = [&](const char* name, const char* help, const auto& value_of) {
    http::MetricFamily family = out.gauge(name, help);
    for (const auto& [id, record] : core.jobs()) {
      if (!record.removed) {
        family.add({{"job_name", id}}, value_of(record.history));  // `job` is Prometheus' own label
      }
    }
  };
  write("synod_job_last_success_timestamp_seconds", "When a run last succeeded; 0 if none has.",
        [](const jobs::History& history) { return history.last_success_at.millis / 1000; });
  write("synod_job_last_failure_timestamp_seconds", "When a run last failed; 0 if none has.",
        [](const jobs::History& history) { return history.last_failure_at.millis / 1000; });
  write("synod_job_last_run_failed", "1 if the last finished run failed.",
        [](const jobs::History& history) {
          return history.failures != 0 && !history.last_succeeded;
        });
}

}  // namespace synod::services
