// What a merged model leaves unsaid.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "orchestration/compose/load.h"
#include "orchestration/compose/sources.h"

namespace synod::compose {

// What depends on the project, or included project, that defines it: the context of a build, and
// variables that are named without a value. A secret or config from a variable gets `content`.
void add_scoped_defaults(Node* model, const std::string& directory, const Variables& variables);

// Removes the services that none of `profiles` enables, and returns their names.
std::set<std::string> remove_disabled(Node* model, const std::vector<std::string>& profiles);

// The default network, implied dependencies, `env_file`, `label_file` and the names of resources.
Status add_defaults(Project* project, Sources* sources);

}  // namespace synod::compose
