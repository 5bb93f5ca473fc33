// The `synod acl limit` commands that a project needs. Each text is "" if it needs none, as without
// access control.
#pragma once

#include <string>
#include <vector>

#include "orchestration/compose/translate.h"
#include "server/session/session.h"

namespace synod::cli {

// After a rejection: how to allow what `needed` has beyond the limits of `group`.
std::string limits_advice(Session& session, const Target& target, const std::string& group,
                          const compose::Privileges& needed);

// Runs that command. Returns a sentence on what it has added.
Result<std::string> add_limits(Session& session, const Target& target, const std::string& group,
                               const compose::Privileges& needed);

// For a project that is accepted: how to make its directories on this machine writable.
std::string owners_advice(Session& session, const Target& target, const std::string& group,
                          const compose::Privileges& needed);

// What such commands may contain. They are useless with a variable's name in place of its value.
std::vector<std::string> words_of_limits(const std::string& group,
                                         const compose::Privileges& needed);

// After a failed deployment: how to let images start as root.
std::string root_advice(Session& session, const Target& target, const std::string& group);

}  // namespace synod::cli
