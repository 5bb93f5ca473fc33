// What Prometheus scrapes, for its HTTP service discovery.
//
// Format  docs/monitoring.md.
#pragma once

#include "orchestration/master/model/extension.h"

namespace synod::health {

// Borrows the host.
void serve_targets(const master::ExtensionHost& host);

}  // namespace synod::health
