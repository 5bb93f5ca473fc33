// Which nodes hold the control plane, and the reconfigurations that lead there.
#pragma once

#include "orchestration/controllers/nodes/core/decide.h"

namespace synod::nodes {

void decide_control_plane(const View& view, Timers& timers, Decision& decision);

// How long the condition has held; zero if it does not.
Duration held_for(Timers& timers, const std::string& condition, bool holds, Instant now);

}  // namespace synod::nodes
