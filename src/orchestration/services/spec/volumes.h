// Persistent volumes of an app: each of its instances has its own.
//
// Source   Marathon 1.10: docs/persistent-volumes.md, volumes.raml.
// Threads  plain functions.
#pragma once

#include <vector>

#include "orchestration/services/core/types.h"
#include "orchestration/services/spec/app_json.h"
#include "platform/json/value.h"

namespace synod::services {

// The default of taskKillGracePeriodSeconds with persistent or named volumes.
inline constexpr Duration stateful_kill_grace = Duration::seconds(30);

core::Volume volume_from(const json::Value& json, const std::string& where, Faults* faults);
// Those among the volumes of a container.
std::vector<core::Volume> volumes_from(const json::Value& container, Faults* faults);
// What else the container says; null if that is nothing.
json::Value without_volumes(const json::Value& container);

// What an app must do with its volume when the task is lost: only to wait is known.
void check_residency(const json::Value& residency, const core::App& app, Faults* faults);

// Adds them to `container`, and `residency`.
void write_volumes(const core::App& app, json::Value* json);

// Rejects what a master would not create. Stored apps are read without this check.
void check_volume_names(const core::App& app, Faults* faults);

}  // namespace synod::services
