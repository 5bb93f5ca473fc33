// What the API asks about how apps are exposed: host names at the ingress, and labels.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"
#include "platform/access/pass.h"

namespace synod::services {

class ExposureRules {
 public:
  virtual ~ExposureRules() = default;

  struct Conflict {
    std::string host;
    std::string why;
  };
  // A host that the change newly asks for, and cannot have.
  virtual std::optional<Conflict> conflict(const access::Pass& pass,
                                           const core::Deploy& change) const = 0;
  // What its labels promise that does not hold.
  virtual std::vector<std::string> warnings(const core::App& app) const = 0;
  // What keeps callers from an app that exists. It may look at all apps.
  virtual std::vector<std::string> obstacles(const core::App& app) const = 0;
  // Where the container overlay is broken; empty if nowhere.
  virtual std::string overlay_failure() const = 0;
  virtual std::string firewall_failure() const = 0;
};

}  // namespace synod::services
