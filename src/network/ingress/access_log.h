// A line of JSON for each request (docs/formats/ingress.md). Lines are written in batches on
// another Lane, so a slow disk delays no request: beyond a few MiB they are dropped, with a
// warning.
//
// Threads  Confined to its Lane, but for `write`, which runs on the writer's.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "network/proxy/proxy.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::ingress {

// With its line end.
std::string access_log_line(const proxy::FinishedRequest& finished, WallTime now);

class AccessLog {
 public:
  using Write = std::function<Status(const std::string& lines)>;

  AccessLog(ports::Lane& lane, ports::Lane& writer, Write write);
  // Posts what is left to the writer's Lane.
  ~AccessLog();
  AccessLog(const AccessLog&) = delete;
  AccessLog& operator=(const AccessLog&) = delete;

  void add(const proxy::FinishedRequest& finished);

 private:
  void schedule();
  void on_written(const Status& status);

  ports::Lane& lane_;
  ports::Lane& writer_;
  const Write write_;
  std::string pending_;
  std::uint64_t dropped_ = 0;
  bool is_busy_ = false;  // a batch is scheduled or being written
  bool is_failing_ = false;
  ports::Scope scope_;
};

}  // namespace synod::ingress
