// GET /synod/v1/cpu-usage: the CPU time and memory of tasks as last reported, for autoscaling.
#pragma once

#include "orchestration/master/model/extension.h"

namespace synod::health {

// Borrows it.
void serve_cpu_usage(const master::ExtensionHost& host);

}  // namespace synod::health
