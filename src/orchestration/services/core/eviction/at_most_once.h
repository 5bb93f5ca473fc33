// Source  docs/decisions/compose.md.
#pragma once

#include "orchestration/services/core/types.h"

namespace synod::services::core {

// Of the temporary app of `synod run --like`.
inline constexpr char like_label[] = "synod.like";

// A second run of a migration may do harm, so no fault of its machine causes one. A Compose service
// without `restart` has this policy too, but is usually a server.
inline bool runs_at_most_once(const App& app) {
  return app.restart == RestartPolicy::never && !app.global &&
         ((app.keeps_result && !app.labels.contains("compose.project")) ||
          app.labels.contains("compose.oneoff") || app.labels.contains("compose.once"));
}

}  // namespace synod::services::core
