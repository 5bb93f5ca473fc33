// `persistent: {replicas: 2}` is short for a replicated named volume. A persistent volume proper is
// a reservation on one node, which could not follow a failover.
//
// Source  docs/replicated-volumes.md.
#pragma once

#include "orchestration/services/spec/app_json.h"

namespace synod::services {

// The long form of `change`, which is about to be applied to `app`.
json::Value with_replicas_expanded(json::Value change, const core::App& app,
                                   const std::string& group, Faults* faults);

}  // namespace synod::services
