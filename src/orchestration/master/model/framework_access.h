// Who may act as a framework: whoever may change all places of its roles, those that it has as
// well as those that it asks for.
//
// Threads  plain functions. Only why_not_resume() may be called off the Lane that made the Pass.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "orchestration/master/core/core.h"
#include "platform/access/pass.h"

namespace synod::master {

// Why the caller may not have a framework with these roles; nullopt: they may.
std::optional<std::string> why_not_use_roles(const access::Pass& pass,
                                             const std::set<std::string>& roles);

// Why the caller may not subscribe as this existing framework. It names none of its roles.
std::optional<std::string> why_not_resume(const access::Pass& pass, const core::FrameworkId& id,
                                          const core::Core::Standing& framework);

// An offer holds what is reserved for the roles above its own. Takes out of an ACCEPT what uses
// their volumes or undoes their reservations, unless the caller may change those roles, too.
void guard_reservations(const access::Pass& pass, core::Accept* accept);

// A framework that began without a principal stays so: whoever set one would lock out its owner.
void keep_empty_principal(const core::FrameworkInfo& before, core::FrameworkInfo* after);

}  // namespace synod::master
