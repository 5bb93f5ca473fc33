// Which namespaces lose root by the upgrade, and what would no longer start under their limits.
//
// Purity  Functions of their arguments.
#pragma once

#include <vector>

#include "cli/upgrade/changed_defaults.h"

namespace synod::cli {

// Of GET /synod/v1/rights, the "apps" of GET /v2/apps, and GET /v1/jobs.
std::vector<DefaultChange> changes_for_limits(const json::Value& rights, const json::Value& apps,
                                              const json::Value& jobs);

}  // namespace synod::cli
