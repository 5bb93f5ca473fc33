// Digests and their text forms, by OpenSSL.
//
// Source   FIPS 180-4 (SHA-256), RFC 2104 (HMAC), RFC 4648, section 5 (base64url, without padding).
// Purity   Functions of their arguments.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "platform/base/bytes.h"

namespace synod::access {

Bytes sha256(ByteView bytes);
Bytes hmac_sha256(ByteView key, ByteView bytes);
// Takes equally long wherever they differ.
bool is_same_secret(ByteView a, ByteView b);

std::string to_hex(ByteView bytes);
std::string to_base64url(ByteView bytes);
std::optional<Bytes> from_base64url(std::string_view text);

}  // namespace synod::access
