// `synod stop` and `start` of one app. `app` is its entry of /synod/v1/services. The exit code.
#pragma once

#include <string>

#include "cli/apps/change.h"

namespace synod::cli {

// Of a stopped app: whether its versions tell how many to start.
bool has_had_instances(const json::Value& app);
std::int64_t instances_to_start(const json::Value& app);

int stop_app(Session& session, const Target& target, const ChangeOptions& change,
             const std::string& name, const json::Value& app);
int start_app(Session& session, const Target& target, const ChangeOptions& change,
              const std::string& name, const json::Value& app);

}  // namespace synod::cli
