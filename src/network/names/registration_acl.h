// Who may change an app's entries (registrations.h) and their folder under access control.
//
// Purity  Functions of their arguments.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "coordination/zkwire/records.h"

namespace synod::names {

// Everybody reads, and the scheduler writes. So do the tasks of the app's namespace, if
// `names_namespace`: only coordinators with the scheme `synod` accept that.
zkwire::AclList protected_acl(const std::string& app, bool names_namespace);
// Whether a znode's ACL was made from protected_acl() of this very app.
bool is_protected_for(const zkwire::AclList& acl, const std::string& app);
bool everybody_may(const zkwire::AclList& acl, std::int32_t permission);

// The namespaces in which somebody has a grant to make changes: "shop".
using Teams = std::set<std::string, std::less<>>;
// Whether the znode lies in the tree of a team that is not the app's.
bool is_foreign(const Teams& teams, const std::string& app, const std::string& path);
// Whether the ACL names the app, or a path above it, as one that creates znodes.
bool names_as_writer(const zkwire::AclList& acl, const std::string& app);

}  // namespace synod::names
