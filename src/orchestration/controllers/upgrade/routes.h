// /synod/v1/upgrade of the leading master.
#pragma once

#include "orchestration/controllers/upgrade/controller.h"

namespace synod::upgrade {

// Both controllers outlive the router.
void add_routes(const master::ExtensionHost& host, const nodes::Controller& nodes,
                Controller& controller);

}  // namespace synod::upgrade
