// Reads along in both ways of a connection, and says how each request of HTTP/1 was answered. It
// changes nothing and holds nothing up: what it does not understand it leaves alone for good.
//
// A request's time goes from its head to the head of its answer: bodies may be streams without end.
//
// Source   RFC 9112.
// Threads  Confined to its connection.
// Memory   A head that is not whole yet, of each way; some bytes for each request without answer.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>

#include "platform/base/bytes.h"
#include "platform/base/instant.h"
#include "platform/http/reader.h"

namespace synod::names::calls {

class HttpWatch {
 public:
  // `status` 0: there was no answer. `is_late`: take_older() has told of it.
  using Answered = std::function<void(int status, Duration took, bool is_late)>;

  explicit HttpWatch(Answered answered) : answered_(std::move(answered)) {}

  void from_caller(ByteView bytes, Instant now);
  void from_instance(ByteView bytes, Instant now);
  // Nobody gets an answer any more.
  void end(Instant now);

  // How many requests of before that time have no answer; each is told once.
  std::uint64_t take_older(Instant time);
  bool has_seen_request() const { return has_seen_request_; }
  bool awaits_answer() const { return !open_.empty(); }
  bool is_over() const { return is_over_; }

 private:
  struct Open {
    Instant since;
    bool wants_no_body = false;
    bool wants_upgrade = false;
    bool is_told_old = false;
  };

  // How much of it was read; nothing more can be read of it now if that is 0.
  std::size_t read_request(ByteView input, Instant now);
  std::size_t read_answer(ByteView input, Instant now);
  void answer(int status, Instant now);
  template <typename Read>
  void feed(Bytes* unread, ByteView bytes, const Read& read);
  void leave();

  Answered answered_;
  std::unique_ptr<http::RequestReader> request_;
  std::unique_ptr<http::ResponseReader> response_;
  Bytes unread_of_caller_;
  Bytes unread_of_instance_;
  std::deque<Open> open_;
  bool is_head_told_ = false;  // of request_
  bool has_seen_request_ = false;
  bool is_over_ = false;
};

}  // namespace synod::names::calls
