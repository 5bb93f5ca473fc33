// GET /synod/v1/objects/KIND: every stored kind in one form.
//
// Format  docs/conditions.md.
#pragma once

#include "orchestration/controllers/health/sources.h"

namespace synod::health {

// Borrows both.
void serve_objects(const master::ExtensionHost& host, Sources& sources);

}  // namespace synod::health
