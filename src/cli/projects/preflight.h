// What would let a project fail halfway, found before anything starts.
#pragma once

#include "cli/projects/survey.h"

namespace synod::cli {

// Those that are deployed, with the changes of --move-port.
Result<std::map<int, int>> moved_ports(const OpenProject& open, const Survey& survey);

// No published port is taken: by another app on all nodes, or by a program of this machine.
Status check_published_ports(Session& session, const OpenProject& open, const Survey& survey,
                             const compose::Site& site, const compose::Translation& translation);

// The scheduler's plan has room for what runs of the apps that `up` is about to stop by itself.
Status check_room_to_restart(const json::Value& planned, const Survey& survey,
                             const std::set<std::string>& ids);

// None of those apps would wait for a dependency that is not healthy now.
// `rerun`: the services that `up` starts again.
Status check_dependencies_are_healthy(const compose::Translation& translation, const Survey& survey,
                                      const std::set<std::string>& ids,
                                      const std::set<std::string>& rerun);

}  // namespace synod::cli
