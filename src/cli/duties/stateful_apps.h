// The apps that have volumes, as backups and restores see them.
#pragma once

#include <map>
#include <string>

#include "server/session/session.h"

namespace synod::cli {

struct AppVolumes {
  struct Instance {
    std::uint64_t size_bytes = 0;
    bool is_lost = false;  // its node is not available
    bool is_in_use = false;
  };

  std::map<std::string, Instance> instances;  // by number
  bool has_named = false;                     // which its instances may share
};

// By name: "shop/db".
Result<std::map<std::string, AppVolumes>> apps_with_volumes(Session& session, const Target& target);
// `instance`: a number, or empty for all.
json::Value volume_request(const char* kind, const std::string& app, const std::string& instance);
// As /v2/apps/ID has it; null for a pod.
Result<json::Value> app_definition(Session& session, const Target& target, const std::string& app);

}  // namespace synod::cli
