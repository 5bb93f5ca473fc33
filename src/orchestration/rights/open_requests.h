// Requests that are not over yet: event streams, sessions beside tasks, downloads, long polls, and
// whatever is relayed. Each is checked once a second, and cut when its caller may no longer have
// it.
//
// A request is cut one check after the first that fails. So a caller who revokes their own token
// still gets the answer, and a handler that notices by itself can tell its client why. For the
// handler a cut is a client that has gone away.
//
// Threads  Confined to its Lane.
// Memory   One entry for each request that is open, or began within the last second.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "platform/http/message.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::rights {

class OpenRequests {
 public:
  // Why the request must end; nullopt: it may continue.
  using Check = std::function<std::optional<std::string>()>;

  explicit OpenRequests(ports::Lane& lane) : lane_(lane) {}

  void watch(const http::ExchangeRef& exchange, Check check);
  // Does nothing to a request that is not watched.
  void replace(const http::ExchangeRef& exchange, Check check);

 private:
  struct Entry {
    http::ExchangeRef exchange;
    Check check;
    std::optional<std::string> failed = {};
  };

  void check_all();

  ports::Lane& lane_;
  std::vector<Entry> entries_;  // a timer runs unless it is empty
  ports::Scope scope_;
};

}  // namespace synod::rights
