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

// Whether the app of /v2/apps is stopped, or all its containers have exited. False if in doubt.
bool has_ended(Session& session, const Target& target, const json::Value& app);

// The project's apps without a service in the file. A one-off that still runs is none.
json::Value::Array find_orphans(Session& session, const Target& target, const OpenProject& open,
                                json::Value::Array apps);

// Its apps, its secrets and its built images. If its flags name services, only what is theirs.
Status remove_project(Session& session, const Target& target, OpenProject open, Duration limit,
                      bool removes_volumes);

}  // namespace synod::cli
