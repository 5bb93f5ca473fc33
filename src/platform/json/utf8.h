// UTF-8: the code points of a text. Total.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace synod::json {

// The code point that starts at `at`, which moves past it. Nothing, and `at` moves by one byte, for
// bytes that are no UTF-8 (overlong forms and surrogates included). Precondition: at < size.
std::optional<std::uint32_t> decode_utf8(std::string_view text, std::size_t& at);

}  // namespace synod::json
