// Conditions for people.
#pragma once

#include <string>

#include "platform/json/value.h"

namespace synod::cli {

// The cause and the advice of each, on a line each. Of many with one code, only the first few.
std::string condition_lines(const json::Value& conditions);

}  // namespace synod::cli
