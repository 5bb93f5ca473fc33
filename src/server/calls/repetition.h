// Whether a request to the app scheduler is sent again. A change carries an idempotency key, by
// which any leader recognizes it.
#pragma once

#include <optional>

#include "platform/base/result.h"
#include "platform/http/message.h"

namespace synod::cli {

class Repetition {
 public:
  explicit Repetition(const http::Request& request);

  // The final outcome; nullopt: the request may be sent again.
  std::optional<Result<http::Response>> judge(const Result<http::Response>& response);
  // The first attempt of a change that got no answer in time, as when the leader has lost power.
  const std::optional<Error>& timeout() const { return timeout_; }

 private:
  std::string method_;
  bool is_idempotent_;
  bool may_have_acted_ = false;
  std::optional<Error> timeout_;
};

}  // namespace synod::cli
