// Bodies that their clients have packed (`Content-Encoding: gzip`).
//
// Source   RFC 1952; RFC 9110, section 8.4.1.3.
// Errors   too_large beyond the bound, told while it is unpacked: a few kilobytes can hold
//          gigabytes. Else malformed.
// Threads  a plain function.
#pragma once

#include "platform/base/bytes.h"
#include "platform/base/result.h"

namespace synod::http {

Result<Bytes> unpack_gzip(ByteView packed, std::size_t size_bytes_max);

}  // namespace synod::http
