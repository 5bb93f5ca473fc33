// What would let a project fail halfway, found before anything starts.
#pragma once

#include <string>

#include "cli/compose/survey.h"

namespace synod::cli {

// No app of the project would replace one that is not the project's.
Status check_ownership(const OpenProject& open, const Survey& survey,
                       const compose::Translation& translation);

// No published port is taken: by another app on all nodes, or by a program of this machine.
Status check_published_ports(Session& session, const OpenProject& open, const Survey& survey,
                             const compose::Site& site, const compose::Translation& translation);

// The command that allows all that the project asks for; "" without access control, or if its
// images already may start as root and `is_rejected` is false.
std::string limits_advice(Session& session, const Target& target, const OpenProject& open,
                          const compose::Translation& translation, bool is_rejected);

}  // namespace synod::cli
