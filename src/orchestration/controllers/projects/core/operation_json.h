// An operation as it is requested, stored and shown.
//
// Format  docs/formats/projects.md.
#pragma once

#include "orchestration/controllers/projects/core/operation.h"

namespace synod::projects {

json::Value to_json(const Request& request);
// All that it names is in the project's group.
Result<Request> request_from(const json::Value& json);

json::Value to_json(const Operation& operation);
Result<Operation> operation_from(const json::Value& json);

json::Value view_of(const Operation& operation);

}  // namespace synod::projects
