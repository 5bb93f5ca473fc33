// Digests and their text forms, by OpenSSL.
//
// Source   FIPS 180-4 (SHA-256), RFC 2104 (HMAC).
// Purity   Functions of their arguments.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "platform/base/bytes.h"
#include "platform/base/text/base64.h"

namespace synod::access {

Bytes sha256(ByteView bytes);
Bytes hmac_sha256(ByteView key, ByteView bytes);
// Takes equally long wherever they differ.
bool is_same_secret(ByteView a, ByteView b);

std::string to_hex(ByteView bytes);
// Most of what is hashed or signed here is written in base64url.
using text::from_base64url;
using text::to_base64url;

}  // namespace synod::access
