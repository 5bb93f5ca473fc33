// Keys of Curve25519, as WireGuard uses them.
//
// Source  RFC 7748.
#pragma once

#include "platform/base/bytes.h"
#include "platform/base/result.h"

namespace synod::machine {

// 32 bytes each.
Result<Bytes> new_x25519_private_key();
Result<Bytes> x25519_public_key(ByteView private_key);

}  // namespace synod::machine
