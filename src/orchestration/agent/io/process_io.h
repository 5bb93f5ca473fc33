// One client that is told what a process writes: a stream of ProcessIO messages, each a record.
//
// Source   Mesos 1.11, docs/operator-http-api.md (ATTACH_CONTAINER_OUTPUT).
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <memory>

#include "orchestration/mesos/encoding.h"
#include "platform/http/server.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::agent {

enum class Written : std::uint8_t { output, errors };

class ProcessOutput {
 public:
  // Above this a client is waited for.
  static constexpr std::size_t unread_bytes_max = 1 << 20;

  ProcessOutput(ports::Lane& lane, std::unique_ptr<http::ResponseStream> stream,
                mesos::Encoding encoding);
  ~ProcessOutput();  // ends the stream
  ProcessOutput(const ProcessOutput&) = delete;
  ProcessOutput& operator=(const ProcessOutput&) = delete;

  // The answer's head for a client that takes records of that encoding.
  static http::Response head(mesos::Encoding encoding);

  void write(Written where, ByteView bytes);
  bool is_open() const { return stream_->is_open(); }
  bool is_behind() const { return stream_->buffered() > unread_bytes_max; }
  // Each on later turns: it has taken all; it went away.
  void on_drained(std::function<void()> callback) { stream_->on_drained(std::move(callback)); }
  void on_closed(std::function<void()> callback) { stream_->on_closed(std::move(callback)); }

 private:
  void beat_later();

  ports::Lane& lane_;
  std::unique_ptr<http::ResponseStream> stream_;
  const mesos::Encoding encoding_;
  ports::TimerId heartbeat_;
  ports::Scope scope_;
};

}  // namespace synod::agent
