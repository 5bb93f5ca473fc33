// What of a document differs from another one, field by field.
#pragma once

#include <string>
#include <vector>

#include "platform/json/value.h"

namespace synod::services {

struct Difference {
  std::string path;    // "env.COLOUR", "healthChecks.0.path"
  json::Value before;  // null: it was not there
  json::Value after;   // null: it is not there any more
};

// Members are compared one by one, and so are the elements of lists of the same length that hold
// objects; all else is one value.
std::vector<Difference> differences(const json::Value& before, const json::Value& after);

}  // namespace synod::services
