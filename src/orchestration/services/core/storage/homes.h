// When an instance gets, keeps and loses its `home`.
#pragma once

#include "orchestration/services/core/core.h"

namespace synod::services::core {

// A Compose client may name the node of a new service's data. The catalog overrules it.
void adopt_requested_home(const Core& core, bool is_new, Core::Entry* entry);
// An instance that is stopped returns to its named volumes, also if their agent is away meanwhile.
bool keeps_named_volumes(const Core::Entry& entry, const Instance& instance);
// The node that has taken over the name and the volumes of a waiting instance's home, after it was
// reinstalled or lost its agent's state; nullptr if there is none.
const volumes::Node* successor_of_home(const Core& core, const App& app, const Instance& instance);
// Its task has ended. `token` is in the ids of the tasks that this leader has launched.
void review_home(const App& app, const Update& event, const std::string& token, Instance* instance);

}  // namespace synod::services::core
