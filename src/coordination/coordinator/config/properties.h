// Java's properties as zoo.cfg has them: keys, values, and the line of each, for messages.
//
// Source  java.util.Properties.load: comments, continued lines, escapes, but none by code point.
// Errors  invalid_argument, naming line and key, what is expected and what was found.
#pragma once

#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "platform/base/result.h"

namespace synod::coordinator {

struct Property {
  std::string key;
  std::string value;
  int line = 0;
};

// In their order. The key ends at the first unescaped '=', ':' or blank.
std::vector<Property> parse_properties(std::string_view text);

// The text as monitors may see it: "..." for each value whose key says that it is a password.
std::string without_passwords(std::string_view text);

// The whole text must be the number.
template <typename T>
bool parse_number(std::string_view text, T& out) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  return error == std::errc() && end == text.data() + text.size();
}

// "line 3: tickTime: <what>"
Error mistake(const Property& p, std::string_view what);
// "line 3: tickTime: expected <wanted>, found <its value>"
Error unexpected(const Property& p, std::string_view wanted);
Result<bool> boolean_of(const Property& p);
// Bytes, or with K, M or G behind.
Result<std::uint64_t> size_of(const Property& p);

}  // namespace synod::coordinator
