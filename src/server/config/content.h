// What stands in a file that a user names.
#pragma once

#include <string>

#include "platform/base/result.h"

namespace synod::cli {

// All of it; "-" is standard input. A directory or a failed read is an error, never an empty text.
Result<std::string> read_content(const std::string& path);

}  // namespace synod::cli
