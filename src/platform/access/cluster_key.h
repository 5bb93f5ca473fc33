// Rotation of Book::key, which signs logins, workload identities and requests between servers.
//
// A rotated key is 32 random bytes, the end of the grace period, and the whole former key. All of
// it is the new key, so servers that know nothing of rotation agree on every new signature.
//
// Source   docs/formats/rights.md.
// Purity   Functions of their arguments.
#pragma once

#include <cstdint>

#include "platform/base/bytes.h"

namespace synod::access {

// `random`: 32 bytes. What `key` has signed stays valid until `grace_until_ms`.
Bytes rotated_key(ByteView key, ByteView random, std::int64_t grace_until_ms);
// The key before the last rotation, while its grace period lasts; else empty.
ByteView former_key(ByteView key, std::int64_t now_ms);

}  // namespace synod::access
