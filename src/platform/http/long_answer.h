// An answer that is long: made and sent a portion at a time. Others are served between, and nothing
// is made before the client has taken what was.
//
// One that is short leaves whole, with its length; a long one in chunks.
//
// Threads  Confined to one Lane; `turns` outlives all answers.
// Memory   One portion for each.
#pragma once

#include "platform/base/bytes.h"
#include "platform/base/unique_function.h"
#include "platform/http/server.h"
#include "platform/ports/turns.h"

namespace synod::http {

// Adds a little to the text each time that it is called; false: that was the last.
using MoreText = UniqueFunction<bool(Bytes& text)>;

// `head` has no body.
void answer_at_length(ports::Turns& turns, Response head, Responder responder, MoreText more);

}  // namespace synod::http
