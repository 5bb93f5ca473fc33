// Bodies in fewer bytes, for clients that take them so.
//
// A stream of events may be packed piece by piece: each piece stands for itself, so that one that
// was packed once goes to any number of clients, behind whatever they had before.
//
// Source   RFC 1951, RFC 1952; RFC 9110, section 8.4.
// Threads  plain functions.
#pragma once

#include "platform/base/bytes.h"
#include "platform/http/message.h"

namespace synod::http {

// Whether `Accept-Encoding` allows "gzip", the one Content-Encoding that is made here.
bool takes_packed(const Request& request);

// A whole body.
Bytes packed(ByteView body);

// What stands before the first piece of a stream; it has no end.
Bytes packed_head();
Bytes packed_piece(ByteView piece);

}  // namespace synod::http
