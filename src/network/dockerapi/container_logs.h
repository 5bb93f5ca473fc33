// The answer to /containers/ID/logs: both streams of a task's output, in Docker's frames.
//
// Threads  Confined to its Lane.
// Memory   One batch of lines.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "platform/http/server.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::dockerapi {

struct LogLine {
  int stream = 1;  // 2: standard error
  std::int64_t at_ms = 0;
  std::string text;
};
// Into standard output and standard error; negative: from the end.
using LogOffsets = std::array<std::int64_t, 2>;
struct LogBatch {
  std::vector<LogLine> lines;
  LogOffsets next = {};
};
// not_found: the task is not on this node. Calls back on a later turn.
using ReadLogs = std::function<void(const std::string& task, LogOffsets from,
                                    std::function<void(Result<LogBatch>)> done)>;

class ContainerLogs {
 public:
  struct Source {
    std::string task;
    ReadLogs read;
    std::function<bool()> is_running;
  };

  ContainerLogs(ports::Lane& lane, Source source, const http::Request& request,
                http::Responder responder);
  bool is_over() const { return stream_ == nullptr ? !responder_.is_open() : !stream_->is_open(); }

 private:
  void read(LogOffsets from);
  void send(LogBatch batch);
  bool is_set(const char* name) const;
  std::int64_t number(const char* name, std::int64_t otherwise) const;

  ports::Lane& lane_;
  const Source source_;
  const decltype(http::Request::query) query_;
  http::Responder responder_;
  std::unique_ptr<http::ResponseStream> stream_;
  ports::Scope scope_;
};

}  // namespace synod::dockerapi
