// The part of Go's templates that scripts give to `ps --format`: {{.Name}}, {{json .Name}} and
// {{json .}}, with \t and \n between them.
#pragma once

#include <string>
#include <string_view>

#include "platform/base/result.h"
#include "platform/json/value.h"

namespace synod::cli {

// invalid_argument for any other action, or a field that the row lacks.
Result<std::string> render_row(std::string_view format, const json::Value& row);

}  // namespace synod::cli
