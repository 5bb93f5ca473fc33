// Values that are kept where strangers may read them: AES-256-GCM, by OpenSSL.
//
// Source   NIST SP 800-38D: the nonce has 96 bits and is never used twice with a key.
// Purity   Functions of their arguments; who seals brings the chance.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "platform/base/bytes.h"

namespace synod::access {

inline constexpr std::size_t cipher_key_size_bytes = 32;
inline constexpr std::size_t cipher_nonce_size_bytes = 12;
using Nonce = std::array<char, cipher_nonce_size_bytes>;

// The nonce, the hidden bytes, a tag of 16. `bound`: what they belong to; they open for that alone.
Bytes encrypted(ByteView key, const Nonce& nonce, ByteView bound, ByteView plain);
// nullopt: another key, something else than it was made for, or damaged.
std::optional<Bytes> decrypted(ByteView key, ByteView bound, ByteView hidden);

// The same key for the same password on every machine; it takes 50 ms and 32 MiB, so that nobody
// tries many (RFC 7914, scrypt). `use`: what it is for.
Bytes key_of_password(ByteView password, ByteView use);

}  // namespace synod::access
