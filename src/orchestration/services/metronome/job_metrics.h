// The outcomes of jobs as Prometheus metrics (docs/monitoring.md).
#pragma once

#include "orchestration/services/jobs/core.h"
#include "platform/http/prometheus.h"

namespace synod::services {

void write_job_metrics(const jobs::Core& core, http::MetricsWriter& out);

}  // namespace synod::services
