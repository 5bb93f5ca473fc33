// Pods as Marathon's clients are told of them.
//
// Source   Marathon 1.11: podStatus.raml, pod-instance-status.raml.
// Threads  plain functions.
#pragma once

#include <cstdint>

#include "orchestration/services/core/core.h"
#include "orchestration/services/explain/past_runs.h"
#include "orchestration/services/spec/pod_instances.h"
#include "platform/json/value.h"

namespace synod::services {

// With its version.
json::Value pod_view(const core::App& app);
// The same for those who may see it and not read it.
json::Value pod_as_seen(const json::Value& pod);

struct PodSurroundings {
  const Pods& pods;
  const PastRuns& runs;
  std::int64_t now_ms = 0;
  bool reads = true;  // whoever asks may read it
};
json::Value pod_status_view(const core::Core::Entry& entry, const PodSurroundings& around);
json::Value pod_instance_view(const core::Core::Entry& entry, const core::Instance& instance,
                              const PodSurroundings& around);

}  // namespace synod::services
