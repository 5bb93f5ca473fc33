// Bodies in fewer bytes, for clients that take or send them so.
//
// A stream of events may be packed piece by piece: each piece stands for itself, so that one that
// was packed once goes to any number of clients, behind whatever they had before.
//
// Source   RFC 1951, RFC 1952; RFC 9110, section 8.4.
// Threads  plain functions.
#pragma once

#include "platform/base/bytes.h"
#include "platform/base/result.h"
#include "platform/http/message.h"

namespace synod::http {

// Whether `Accept-Encoding` allows "gzip", the one Content-Encoding that is made here.
bool takes_packed(const Request& request);

// A whole body.
Bytes packed(ByteView body);

// What stands before the first piece of a stream; it has no end.
Bytes packed_head();
Bytes packed_piece(ByteView piece);

// A request body with `Content-Encoding: gzip`. too_large as soon as it exceeds the bound, since a
// few kilobytes can hold gigabytes; otherwise malformed.
Result<Bytes> unpack_gzip(ByteView packed, std::size_t size_bytes_max);

}  // namespace synod::http
