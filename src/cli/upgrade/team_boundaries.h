// What this release closes between teams, as far as a running cluster shows who depends on it.
//
// Purity  Functions of their arguments.
#pragma once

#include <vector>

#include "cli/upgrade/changed_defaults.h"

namespace synod::cli {

// Of the "apps" of GET /v2/apps.
std::vector<DefaultChange> changes_for_networks(const json::Value& apps);
std::vector<DefaultChange> changes_for_temporary_paths(const json::Value& apps);
// Of access::state_quotas_route.
std::vector<DefaultChange> changes_for_coordinators(const json::Value& quotas);
std::vector<DefaultChange> changes_for_default_quotas(const json::Value& quotas);

}  // namespace synod::cli
