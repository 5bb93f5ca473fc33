// What newer releases demand of an app: how much it may hold (platform/base/input_limits.h), and
// that agents can give what its container wishes. This is for what users send. What is stored was
// accepted once, and is read without asking here.
//
// Threads  plain functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "orchestration/services/spec/app_json.h"
#include "platform/base/input_limits.h"

namespace synod::services {

// Appends what is wrong, if it is.
template <typename List>
void keep_to(const limits::Limit& limit, std::size_t found, const std::string& path, List* faults) {
  if (found > limit.value) {
    faults->push_back({path, limits::past(limit)});
  }
}

void check_limits(const core::App& app, Faults* faults);

// What the JSON of an app alone tells of that, by counting: nothing is converted that would be
// refused afterwards.
void count_app(const json::Value& json, Faults* faults);

// How many values it holds, but for its own members of such names. Beyond `most` it counts no
// further.
std::size_t values_in(const json::Value& json, std::size_t most,
                      bool (*is_ignored)(std::string_view name) = nullptr);

}  // namespace synod::services
