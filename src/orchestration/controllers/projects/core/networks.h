// External networks whose name means more than one project's.
#pragma once

#include "orchestration/controllers/projects/core/operation.h"

namespace synod::projects {

// Warnings: earlier releases accept such a file. `apps`: all that the caller may see.
std::vector<std::string> ambiguous_networks(const Request& request, const json::Value::Array& apps);

}  // namespace synod::projects
