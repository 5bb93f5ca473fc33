// How the versions of apps fared: whether they ever ran, and how often an instance failed. A new
// leading scheduler knows nothing of what was before it: what is not known is not told.
//
// Threads  plain, of one Lane.
// Memory   At most 32 versions of an app.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "platform/json/value.h"

namespace synod::services {

class Fares {
 public:
  // This scheduler leads from now on, and hears of all that happens.
  void begin(std::int64_t at_ms);
  // A version is named by the time at which the app was changed to it.
  void ran(const std::string& app, std::int64_t version_ms) { of(app, version_ms).ran = true; }
  void failed(const std::string& app, std::int64_t version_ms) { ++of(app, version_ms).failures; }
  void forget(const std::string& app) { apps_.erase(app); }

  // Of a version that was the app's until `until_ms` (0: it is). `runs`: it is known to have run
  // anyway, since it runs now. Null if all of it lies before what is known.
  json::Value tell(const std::string& app, std::int64_t version_ms, std::int64_t until_ms,
                   bool runs) const;

 private:
  struct Fare {
    bool ran = false;
    std::uint64_t failures = 0;
  };
  Fare& of(const std::string& app, std::int64_t version_ms);

  std::optional<std::int64_t> known_since_ms_;
  std::map<std::string, std::map<std::int64_t, Fare>> apps_;
};

}  // namespace synod::services
