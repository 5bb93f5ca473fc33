// What makes a project invalid for Compose itself. What only Synod cannot run is in support.h.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "orchestration/compose/node.h"

namespace synod::compose {

// Also removes optional dependencies on missing services, and the networks, volumes, secrets and
// configs that no service uses. `disabled`: the services that profiles have left out.
Status check_model(Node* model, const std::set<std::string>& disabled);

// The names of the services, each after those that it depends on. Those in a cycle, or behind one,
// are missing.
std::vector<std::string> start_order(const Node& services);

}  // namespace synod::compose
