// What a caller should do about a failed request.
//
// Threads  a pure function.
#pragma once

#include "coordination/zkclient/client.h"

namespace synod::zkclient {

enum class ErrorKind {
  // The same request may succeed later: retry with backoff. If Failure::certainty is unknown, a
  // write may have taken effect, so read first.
  transient,
  // The tree is not as the request assumed: read again, then decide again.
  conflict,
  // This Client's session has expired; only a new Client can continue.
  session_expired,
  // Retrying cannot help until an operator changes something (ACLs, a quota, the request).
  permanent,
};

ErrorKind classify(const Failure& failure);

}  // namespace synod::zkclient
