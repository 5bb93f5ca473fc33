// A connection that speaks HTTP/1.1: bytes in, requests out, answers back in order.
//
// States   waiting -> reading -> handling -> (answered) -> waiting ... -> closed
//          handling covers an open event stream as well; its request is exchange().
// Threads  the Server's Lane.
// Memory   Input waits undecoded while a request is handled, at most input_size_bytes_max; above
//          that reading pauses.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "platform/http/exchanges.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"
#include "platform/ports/stream.h"

namespace synod::http {

class Http2Connection;
class RequestReader;

// Heads that wait for the first record of their streams (StreamHead::with_first_record); those that
// have waited for a second leave alone.
class LateHeads {
 public:
  explicit LateHeads(ports::Lane& lane) : lane_(lane) {}
  ~LateHeads();
  LateHeads(const LateHeads&) = delete;
  LateHeads& operator=(const LateHeads&) = delete;

  void add(std::weak_ptr<Connection> connection, std::uint64_t exchange);

 private:
  struct Late {
    Instant due;
    std::weak_ptr<Connection> connection;  // it may end first
    std::uint64_t exchange = 0;
  };
  void watch();

  ports::Lane& lane_;
  std::deque<Late> late_;  // by `due`
  ports::TimerId timer_;
  ports::Scope scope_;
};

class Http1Connection final : public Connection, public ports::StreamHandler {
 public:
  Http1Connection(std::uint64_t id, const Owner& owner, std::unique_ptr<ports::Stream> stream);
  ~Http1Connection() override;

  void start();
  void drain() override;
  void abandon() override;
  // Between two requests, for longer than that.
  bool is_idle_for(Duration time) const;
  // Closes at once, whichever version it speaks.
  void evict();

  bool serves(std::uint64_t exchange) const override;
  void respond(std::uint64_t exchange, Response response) override;
  bool begin_stream(std::uint64_t exchange, Response head, StreamHead leaves) override;
  void send_head(std::uint64_t exchange) override;
  bool write_record(std::uint64_t exchange, ByteView record) override;
  void end_stream(std::uint64_t exchange) override;
  void cut(std::uint64_t exchange) override;
  std::size_t buffered(std::uint64_t exchange) const override;
  void on_gone(std::uint64_t exchange, std::function<void()> callback) override;
  void on_drained(std::uint64_t exchange, std::function<void()> callback) override;
  void watch(std::uint64_t exchange, Responder::Watcher watcher) override {
    watcher_ = serves(exchange) ? std::move(watcher) : nullptr;
  }
  // Those of bodies are in body.cc.
  void read_body(std::uint64_t exchange, std::function<void(ByteView)> piece,
                 std::function<void()> end) override;
  void hold_body(std::uint64_t exchange, bool held) override;

  void on_bytes(ByteView bytes) override;
  void on_eof() override;
  void on_drained() override;
  void on_closed(const Error& reason) override;

 private:
  static constexpr std::size_t input_size_bytes_max = 64 << 10;
  static constexpr std::size_t output_size_bytes_max = 1 << 20;

  enum class State { waiting, reading, handling, closed };

  // Of the request at hand, which came in pieces.
  struct Body {
    std::function<void(ByteView)> piece;
    std::function<void()> end;
    bool held = false;
  };

  bool is_of_http2();
  void advance();
  void take_input(std::size_t size);
  bool comes_in_pieces();
  void handle();
  void hand_on_body();
  bool body_is_whole() const;
  void refuse(int status, const std::string& why);
  void answered();
  // The head of a stream is not the last that it hears.
  void tell_watcher(const Response* answer) {
    const bool is_last = answer == nullptr || !streaming_;
    if (const auto watcher = is_last ? std::exchange(watcher_, nullptr) : watcher_) {
      watcher(answer, streaming_);
    }
  }
  void finish();
  void vanish();
  void set_deadline(Duration timeout);
  void watch_deadline();
  void on_timer();
  std::string head_of(const Response& response, const std::string& framing) const;

  const std::uint64_t id_;
  Owner owner_;
  bool user_asked_ = false;
  std::optional<ports::UnixUser> user_;
  std::unique_ptr<ports::Stream> stream_;
  // Who serves it in our place, once it turned out to speak HTTP/2. Shared with its own exchanges.
  std::shared_ptr<Http2Connection> next_;
  std::unique_ptr<RequestReader> reader_;
  std::shared_ptr<Body> body_;  // shared with the call that hands on a piece of it
  Bytes head_;                  // of the open stream, while it waits for the first record
  Bytes input_;
  std::size_t taken_ = 0;  // of input_
  State state_ = State::waiting;
  std::uint64_t exchange_ = 0;
  bool advancing_ = false;
  bool streaming_ = false;
  bool chunked_ = false;
  bool head_only_ = false;
  bool keep_alive_ = true;
  bool old_version_ = false;  // HTTP/1.0
  bool eof_ = false;
  bool paused_ = false;
  bool continued_ = false;
  bool head_seen_ = false;
  Responder::Watcher watcher_;
  std::function<void()> gone_;
  std::function<void()> drained_;
  Instant deadline_;
  ports::TimerId timer_;
  ports::Scope scope_;
};

}  // namespace synod::http
