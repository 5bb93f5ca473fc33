// The spellings of one URL path.
//
// Source  RFC 3986, section 6.2.2.
#pragma once

#include <string>
#include <string_view>

namespace synod::routing {

// "/%7Eann" is "/~ann", as in the requests that reach the matcher.
std::string decode_unreserved(std::string_view path);
// "%c3" is "%C3". The length stays.
std::string with_upper_case_escapes(std::string_view path);
// As a lenient server reads it: split at backslashes and escaped slashes too, without
// ";parameters", empty segments and a slash at the end.
std::string lenient_path(std::string_view path);

}  // namespace synod::routing
