// Base64.
//
// Source  RFC 4648, sections 4 and 5.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace synod::text {

// The standard alphabet, padded.
std::string to_base64(std::string_view bytes);
// Lenient, like protobuf's JSON mapping: either alphabet, padding optional, unused bits ignored.
std::optional<std::string> from_base64(std::string_view text);

// The URL-safe alphabet, not padded.
std::string to_base64url(std::string_view bytes);
// Strict, so that a token has only one spelling: accepts exactly what to_base64url writes.
std::optional<std::string> from_base64url(std::string_view text);

}  // namespace synod::text
