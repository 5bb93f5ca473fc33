// A changing request may carry a key. What it creates then gets an id that follows from the key and
// is stored with it, so that any later leader recognizes a repetition.
#pragma once

#include <string>

#include "orchestration/services/core/core.h"
#include "platform/http/message.h"

namespace synod::services {

inline constexpr char idempotency_header[] = "Idempotency-Key";

// In the form of a UUID, and another for each user, method and path; "" without a key.
std::string id_of_request(const http::Request& request);

// The deployment that an earlier copy of the request has begun, as long as one of its apps lists
// it.
struct Repeated {
  std::string app;
  const core::AppDeployment* deployment = nullptr;
};
Repeated find_repeated(const core::Core& core, const http::Request& request);

}  // namespace synod::services
