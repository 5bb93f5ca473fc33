// Tokens: how programs and commands show whose they are.
//
// "synod_" + 43 characters (256 random bits) + "_" + 6 of a checksum: a typing error is told as
// one, and scanners of source code find it. Only its hash is kept.
//
// Purity   Functions of their arguments; who makes one brings the chance.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "platform/base/bytes.h"

namespace synod::access {

std::string token_of(const std::array<std::uint64_t, 4>& chance);

// Whether it was meant to be one.
bool looks_like_token(std::string_view text);
// Whether it was copied whole.
bool is_whole_token(std::string_view text);

// By which it is kept and found: SHA-256, in hexadecimal digits.
std::string hash_of_token(std::string_view text);
// How people tell tokens apart: the first digits of the hash.
std::string short_name_of_token(std::string_view hash);

}  // namespace synod::access
