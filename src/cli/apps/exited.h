// Starting the instances of an app that have exited, as `docker compose start` does.
#pragma once

#include <set>
#include <string>

#include "cli/apps/change.h"

namespace synod::cli {

// `app` is an entry of /synod/v1/services. The names of its instances that will not restart.
std::set<std::string> exited_instances(const json::Value& app);
// Whether one of those has exited with 0.
bool has_completed_instances(const json::Value& app);
// False of an app without instances.
bool have_all_exited(const json::Value& app);
// Whether an instance has exited, or waits for its next restart.
bool has_instances_down(const json::Value& app);

// Starts those and waits until they are ready; the others keep running. The exit code.
int start_exited(Session& session, const Target& target, const ChangeOptions& options,
                 const json::Value& app);

}  // namespace synod::cli
