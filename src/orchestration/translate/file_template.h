// Text with placeholders: "listen {{ port.http }}". `{{ "{{" }}` stands for two braces.
//
// Source  docs/task-files.md.
// Purity  Functions of their arguments. A value is never expanded again, and is in no error.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "platform/base/result.h"

namespace synod::translate {

// The names of its placeholders. invalid_argument names the line of a malformed one.
Result<std::set<std::string>> template_names(std::string_view source);

// not_found: a placeholder has no value; too_large: the result would be above `size_max`.
Result<std::string> expand_template(std::string_view source,
                                    const std::map<std::string, std::string>& values,
                                    std::size_t size_max);

}  // namespace synod::translate
