// The small languages inside Compose's scalars. Each reader gives nullopt for text that is not of
// its kind.
//
// Source  The Compose specification; Go's formats of numbers and durations.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/base/result.h"

namespace synod::compose {

std::optional<bool> read_boolean(std::string_view text);
std::optional<std::int64_t> read_integer(std::string_view text, int base = 10);
// "0.25" is 250.
std::optional<std::int64_t> read_thousandths(std::string_view text);
// "1h5m10.5s"
std::optional<std::int64_t> read_milliseconds(std::string_view text);
// "1.5g", "10 MiB", "4096". Units are powers of 1024.
std::optional<std::int64_t> read_bytes(std::string_view text);

// What Compose makes of an unquoted word that it needs as text: 012 is "10", 1.50 is "1.5".
std::string plain_as_text(const std::string& word);

// Splits a command as a shell would, but expands nothing. An unquoted operator is an error.
Result<std::vector<std::string>> split_command(std::string_view text);

bool is_utf8(std::string_view text);

// Without "." and "..". A relative `path` starts at `directory`.
std::string absolute_in(const std::string& directory, const std::string& path);
std::string directory_of(const std::string& path);
// Whether `path` is `directory` or lies below it. Both are absolute.
bool is_within(const std::string& directory, const std::string& path);

}  // namespace synod::compose
