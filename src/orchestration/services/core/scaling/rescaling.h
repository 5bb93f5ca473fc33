// Changes the count of an app with `autoscale`.
//
// Invariant  No quota is passed, and an app that a user or an operation has stopped stays so.
#pragma once

#include "orchestration/services/core/core.h"

namespace synod::services::core {

class Rescaling {
 public:
  static bool is_possible(const Core& core, const Core::Entry& entry);
  // The highest count up to `wanted` that the quotas allow.
  static std::uint32_t within_quota(const Core& core, const App& app, std::uint32_t wanted);
  // The app has its minimum, and those that are not ready are at their first start.
  static bool is_growing(const Core::Entry& entry);

  static void apply(Core& core, const Rescale& event, Effects& effects);
};

}  // namespace synod::services::core
