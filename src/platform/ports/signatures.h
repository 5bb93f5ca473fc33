// Signatures of tokens, as those write them who let people log in elsewhere: JWS in its compact
// form.
//
// Source   RFC 7515 (JWS), RFC 7517 (keys in JSON).
// Threads  any Lane.
#pragma once

#include <string>

#include "platform/base/bytes.h"
#include "platform/base/result.h"

namespace synod::ports {

class Signatures {
 public:
  virtual ~Signatures() = default;
  // What the token says, if this key has signed it; else permission_denied. Which kinds of
  // signature count is for the caller to say, before it asks.
  virtual Result<Bytes> signed_text(const std::string& token, const std::string& key) const = 0;
};

}  // namespace synod::ports
