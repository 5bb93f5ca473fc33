// A request to a handler of this process, without a socket. Its response cannot be a stream.
#pragma once

#include <functional>
#include <memory>

#include "platform/http/server.h"

namespace synod::operations {

// `done` may be called at once. Dropping the result abandons the request.
std::shared_ptr<void> call_locally(const http::Handler& handler, http::Request request,
                                   std::function<void(const http::Response&)> done);

}  // namespace synod::operations
