// What this release does differently with what the previous one has stored or was configured with.
// Each release replaces these rules by its own.
//
// Purity  Functions of their arguments.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "platform/http/router.h"
#include "platform/json/value.h"

namespace synod::cli {

struct DefaultChange {
  std::string text;  // "/shop/db: ..."
  // A request to the app scheduler that states the old meaning. It restarts nothing, and both
  // releases accept it. Without one, an administrator must accept the change.
  std::optional<http::Request> explicit_setting = {};
};

// Of GET /v2/apps.
std::vector<DefaultChange> changes_for_app(const json::Value& app);
std::vector<DefaultChange> changes_for_images(const json::Value& apps);
// Of GET /synod/v1/certificates.
std::vector<DefaultChange> changes_for_certificates(const json::Value& certificates);
// Of GET /v1/jobs?embed=schedules.
std::vector<DefaultChange> changes_for_job(const json::Value& job);

// Why the node's master or agent would not start with this synod.conf.
std::vector<std::string> rejected_settings(const std::string& settings);

}  // namespace synod::cli
