// The fields that say what kind of workload an app is: `mode`, `restart`, `stableIdentity`,
// `colocate`, `priority`, and the conditions of its `dependencies`. Marathon has none of them, so
// they are written only where they are set.
//
// Errors   as app_json.h.
// Threads  plain functions.
#pragma once

#include <string>

#include "orchestration/services/spec/app_json.h"

namespace synod::services {

// What is given of an app; null: nothing.
struct WorkloadFields {
  const json::Value* mode = nullptr;
  const json::Value* restart = nullptr;
  const json::Value* stable_identity = nullptr;
  const json::Value* colocate = nullptr;
  const json::Value* rebalance = nullptr;
  const json::Value* priority = nullptr;
  const json::Value* min_available = nullptr;
  // The older form of `restart`; already read.
  bool has_restart_policy = false;
  bool has_restarts_max = false;
};

// After the app's checks were read.
void read_workload(const WorkloadFields& fields, core::App* app, Faults* faults);
// `group`: that the app is written in.
void read_dependencies(const json::Value& dependencies, const std::string& group, core::App* app,
                       Faults* faults);

// Of a request that has made `app` what it is: a global app cannot be scaled.
void check_instances(const json::Value& json, const core::App& app, Faults* faults);
void check_workload(const core::App& app, Faults* faults);

// Also `dependencies`, and the older form of `restart`.
void write_workload(const core::App& app, json::Value* json);

}  // namespace synod::services
