// The calls between namespaces that the previous release has counted become the limit allow_from,
// before the upgrade closes the namespaces.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cli/upgrade/changed_defaults.h"
#include "server/session/session.h"

namespace synod::cli {

// By namespace.
using AllowedCallers = std::map<std::string, std::set<std::string>>;

// On the leading master's node. Each line has a namespace and its rules.
inline constexpr char allowed_callers_path[] = "/var/lib/synod/allow_from.txt";

// Of GET /synod/v1/calls?format=prometheus, and the "apps" of GET /v2/apps.
AllowedCallers seen_callers(std::string_view metrics, const json::Value& apps);
// Adds those of that file.
Status add_listed_callers(std::string_view text, AllowedCallers* callers);
std::vector<DefaultChange> changes_for_callers(const AllowedCallers& callers,
                                               const json::Value& apps);

// The previous release's API rejects the limit, so this writes the record, which that release
// ignores.
Status store_allowed_callers(Session& session, const Target& target, const AllowedCallers& callers);

}  // namespace synod::cli
