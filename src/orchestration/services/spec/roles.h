// Marathon's `role` and `acceptedResourceRoles`. Synod uses unreserved resources and charges them
// to the app's top-level namespace, so it accepts the values which that satisfies.
//
// Source   Marathon 1.10: docs/docs/multirole.md.
// Threads  plain functions.
#pragma once

#include "orchestration/services/spec/app_json.h"

namespace synod::services {

// null: not given.
void read_roles(const json::Value* role, const json::Value* accepted, core::App* app,
                Faults* faults);
void check_role(const core::App& app, Faults* faults);
void write_roles(const core::App& app, json::Value* json);

}  // namespace synod::services
