#include "orchestration/services/records/rollback.h"

namespace synod::services {

std::uint32_t instances_after_rollback(const core::Versions& versions, const core::App& current,
                                       const core::App& target) {
  if (current.autoscale && target.autoscale) {
    return current.instances;
  }
  std::uint32_t count = target.instances;
  const auto keep_if_scaled = [&](const core::App& app) {
    if (app.scaled_ms > app.configured_ms && app.scaled_ms > target.changed_ms) {
      count = app.instances;
    }
  };
  // Within one definition the count is what the caller asks to have back.
  if (target.configured_ms != current.configured_ms) {
    for (const core::Then& then : versions) {
      if (then.app) {
        keep_if_scaled(*then.app);
      }
    }
    keep_if_scaled(current);
  }
  return count == 0 ? current.instances : count;
}

std::vector<bool> versions_to_keep(const std::vector<std::int64_t>& definitions) {
  std::vector<bool> keep(definitions.size());
  std::size_t seen = 0;
  for (std::size_t i = 0; i < definitions.size(); ++i) {
    const bool is_first = i + 1 == definitions.size() || definitions[i + 1] != definitions[i];
    seen += is_first ? 1 : 0;
    keep[i] = i < core::versions_max || (is_first && seen <= core::versions_max);
  }
  return keep;
}

}  // namespace synod::services
