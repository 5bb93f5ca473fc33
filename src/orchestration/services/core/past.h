// The way back: what apps and groups were, and what makes them that again.
//
// What apps were is kept outside of the core, which has no use for it: there may be 25 versions of
// ten thousand apps.
//
// Purity   Functions of the core's state, and of what Past keeps.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/services/core/deployment.h"

namespace synod::services::core {

class Core;
struct Deploy;

class Past {
 public:
  virtual ~Past() = default;

  // Apps of which something is kept, in the group or called so.
  virtual std::vector<std::string> apps_in(const std::string& group) const = 0;
  // When the app's versions began, the oldest first. Nothing: none is kept.
  virtual std::vector<std::int64_t> times(const std::string& app) const = 0;
  virtual Versions versions(const std::string& app) const = 0;
};
const Past& nothing_kept();

// The times at which something within the group changed, the newest first. Of an app: its own.
std::vector<std::int64_t> versions_of(const Core& core, const std::string& group);
// The first of these; 0: there is none.
std::int64_t newest_version_of(const Core& core, const std::string& group);

// What the app was then; nullopt if there was none, or nobody knows.
std::optional<App> app_at(const Core& core, const std::string& name, std::int64_t at_ms);

// The newest earlier version that is marked stable and runs something else than the app does now.
// Precondition of both: the app exists.
std::optional<App> last_stable_version(const Core& core, const std::string& name);
// What a rollback goes to: that one or, if there is none, the newest that is not marked failed.
// Versions from before marks were kept have none.
std::optional<App> rollback_target(const Core& core, const std::string& name);

// Only `apps`, `removed` and `groups` of the answer say something.
Deploy way_back(const Core& core, const std::string& group, std::int64_t at_ms);
// What the deployment began with.
Deploy undo(const Core& core, const Plan& plan);

}  // namespace synod::services::core
