// Text from a caller, made safe for terminals and for JSON.
//
// Purity   Functions of their arguments.
#pragma once

#include <string>
#include <string_view>

namespace synod::http {

// Valid UTF-8 of at most `size_max` bytes. Control characters, those that reorder text, and bytes
// that are no UTF-8 are written as \xNN.
std::string printable(std::string_view text, std::size_t size_max = std::string::npos);

}  // namespace synod::http
