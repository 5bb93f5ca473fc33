// The three-way merge of `synod apply`: the stored app, the fields that the last applied file set,
// and a new file.
//
// Source   kubectl apply.
// Errors   as app_json.h.
// Threads  plain functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "orchestration/services/core/types.h"
#include "orchestration/services/spec/app_json.h"
#include "platform/json/value.h"

namespace synod::services {

struct ApplyContext {
  const core::App* current = nullptr;  // null: there is none
  bool is_rolling_out = false;
  std::string canary = {};  // weights for this deployment alone: "20,50"
  std::int64_t now_ms = 0;
  bool pulls = false;  // the image's tag is resolved again
};

// `item`: an app or a pod, which may name its set in `applySet`. The result is checked.
core::App applied_app(const json::Value& item, const ApplyContext& context, Faults* faults);

// Whether applying it would start, stop or replace an instance.
bool changes_instances(const json::Value& item, const core::App& current);

// The fields of `app` that are not as `item` alone would make them.
std::vector<std::string> kept_fields(const core::App& app, const json::Value& item);

}  // namespace synod::services
