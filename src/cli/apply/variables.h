// ${var.NAME} in the files of `apply`, `plan` and `validate`. No shell accepts that form, so the
// variables of a command need no escaping.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "platform/base/result.h"

namespace synod::cli {

using FileVariables = std::map<std::string, std::string, std::less<>>;

// Each is NAME=VALUE, and the last of a name counts.
Result<FileVariables> parse_variables(const std::vector<std::string>& assignments);

// Lines keep their numbers, and values are not expanded again. Fails at an unset variable,
// and when the text outgrows limits::document_size.
Result<std::string> substitute_variables(std::string_view text, const FileVariables& variables);

}  // namespace synod::cli
