// A change of several apps as it is stored before anything of it is: a document that says what it
// is, and the apps in others, some in each, so that a thousand are not written in one go.
//
// Source   docs/formats/services.md.
// Errors   unsupported for a document of a later format; malformed or invalid_argument for one that
//          cannot be read.
// Threads  plain functions.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"
#include "platform/base/result.h"

namespace synod::services {

inline constexpr std::size_t apps_per_intent_part = 20;

// In how many documents its apps are.
std::size_t intent_parts(const core::Deploy& change);
std::string intent_part_to_json(const core::Deploy& change, std::size_t part);
Result<std::vector<core::App>> intent_part_from_json(const std::string& text);

std::string intent_to_json(const core::Intent& intent);
struct StoredIntent {
  core::Deploy change;  // without its apps
  std::vector<std::vector<core::Action>> steps;
  std::size_t parts = 0;
};
Result<StoredIntent> intent_from_json(const std::string& text);

}  // namespace synod::services
