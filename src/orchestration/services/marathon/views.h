// What the scheduler knows, as Marathon tells it.
//
// Source   Marathon 1.10: AppInfo, Task, DeploymentPlanConversion, QueueInfoConversion.
// Threads  plain functions of the core's state.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"
#include "orchestration/services/explain/views_why.h"
#include "orchestration/services/marathon/reach.h"
#include "platform/json/value.h"

namespace synod::services {

// How an app's last task failed, by app; what ended as it should leaves none.
using Failures = std::map<std::string, json::Value>;

// What is told of an app beside its definition.
struct Embedded {
  bool tasks = false;
  bool counts = true;
  bool deployments = true;
  bool last_failure = false;
  bool task_stats = false;
  bool readiness = false;

  // Marathon's names, with or without "apps." and "group." in front. None: as above.
  static Embedded from(const std::vector<std::string>& names, Embedded otherwise);
};

// The definition with its version.
json::Value versioned(const core::App& app);
json::Value app_view(const core::Core::Entry& entry, const Embedded& embedded,
                     const Failures& failures, std::int64_t now_ms);
json::Value task_view(const core::Core::Entry& entry, const core::Instance& instance);
// Those with a task, and none of an app that is being removed.
json::Value tasks_view(const core::Core::Entry& entry);
json::Value deployment_view(const core::Plan& plan);
// What is told beside Marathon's own words, to who asks for it: its clients take no other fields.
struct QueueParts {
  bool offers = false;
  bool why = false;
};
// Apps that wait for offers, or for their next try, and why: those that somebody sees.
json::Value queue_view(const core::Core& core, Instant now, std::int64_t now_ms,
                       const QueueParts& parts, const Surroundings& around, Reach& reach);

// "TASK_RUNNING"
const char* state_of(core::Phase phase);

}  // namespace synod::services
