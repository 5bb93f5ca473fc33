// `synod down -f`.
#pragma once

#include "cli/compose/project.h"
#include "server/session/session.h"

namespace synod::cli {

// Removes those that no other depends on from `apps`, and returns their names.
std::vector<std::string> take_unneeded(json::Value::Array* apps);

// Each before those that it depends on; waits until all are gone. `limit` zero: however long.
Status delete_apps(Session& session, const Target& target, json::Value::Array apps, Duration limit,
                   bool is_quiet);

// Its apps, its secrets and its built images.
Status remove_project(Session& session, const Target& target, OpenProject open, Duration limit,
                      bool removes_volumes);

}  // namespace synod::cli
