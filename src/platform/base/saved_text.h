// Text as people's editors save it: with a byte order mark, or as UTF-16.
//
// Purity  Pure.
#pragma once

#include <string>
#include <string_view>

namespace synod {

// The same text as UTF-8 without a mark. Bytes without a mark are taken as they are; what is no
// UTF-16 behind the mark of UTF-16 becomes U+FFFD.
std::string to_utf8(std::string_view saved);

}  // namespace synod
