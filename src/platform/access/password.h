// Passwords of people: kept as scrypt's hash, which takes 128 MiB to try.
//
// Source   RFC 7914 (scrypt), by OpenSSL. The cost is the minimum of OWASP's Password Storage Cheat
//          Sheet.
// Format   "scrypt:17:8:1:SALT:HASH", both in base64url: the cost may grow, and old ones stay good.
// Purity   Functions of their arguments; who makes one brings the chance.
#pragma once

#include <string>
#include <string_view>

#include "platform/base/bytes.h"

namespace synod::access {

std::string password_record(ByteView password, ByteView salt);
// Takes as long for an empty record, or one that cannot be read: it belongs to nobody then.
bool is_password(ByteView password, std::string_view record);
// Whether it was made at a lower cost than new ones are.
bool is_outdated(std::string_view record);
// "" if the record cannot be read.
Bytes salt_of(std::string_view record);

}  // namespace synod::access
