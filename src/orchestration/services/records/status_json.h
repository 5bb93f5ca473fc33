// The status of an app and the crashes of an instance, as their record holds them.
//
// Source   docs/formats/services.md.
// Errors   What is absent is read as its default: earlier releases write none of this.
#pragma once

#include "orchestration/services/core/types.h"
#include "platform/json/value.h"

namespace synod::services {

json::Value status_to_json(const core::AppStatus& status);
core::AppStatus status_from_json(const json::Value& json);

json::Value crashes_to_json(const core::Crashes& crashes);
core::Crashes crashes_from_json(const json::Value& json);

}  // namespace synod::services
