// Checks a request against the facts, and makes an operation of it. Nothing is stopped for one that
// could be known to fail.
//
// Errors  invalid_argument also where the caller's consent is missing.
// Purity  Functions of their arguments.
#pragma once

#include <vector>

#include "orchestration/controllers/volumes/target.h"

namespace synod::services::volume_ops {

// Precondition: the facts have the volumes of the agents of these sites, and of their origins.
// The situation has `why_no_secrets`.
Result<Operation> plan(const Situation& situation, const std::vector<Site>& sites);

}  // namespace synod::services::volume_ops
