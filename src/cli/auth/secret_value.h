// What `synod secret set` makes of its input.
//
// Purity   A function of its argument.
#pragma once

#include <string_view>

namespace synod::cli {

// One line of UTF-8 text loses its LF or CRLF. Anything else is a file, and keeps every byte.
std::string_view without_line_ending(std::string_view value);

}  // namespace synod::cli
