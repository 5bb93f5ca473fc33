// A connection that speaks HTTP/2: many exchanges at a time, by the same handlers as HTTP/1.1.
//
// Clients begin with it by prior knowledge, or choose `h2` while TLS begins. What gRPC needs is
// there: bodies both ways at the same time (ServerOptions::in_pieces, ResponseStream), and
// trailers: fields that the answer's field `Trailer` names leave behind its body.
//
// Source   RFC 9113; frames and header compression are libnghttp2's.
// Bounds   http2_streams_max exchanges; unfinished bodies of one connection have the room of one
//          body together. A client that takes nothing of an answer for the idle timeout loses
//          it; one that is silent for that long is asked whether it is there.
// Threads  the Server's Lane.
// Memory   What a client has not taken of its answers; windows bound what comes.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "platform/http/exchanges.h"
#include "platform/ports/scope.h"
#include "platform/ports/stream.h"

struct nghttp2_session;

namespace synod::http {

// Among ServerOptions::names: programs may send any `:authority`, also one that is no host name.
// Browsers are not affected.
inline constexpr const char* any_authority = "(any authority)";

// What every client of HTTP/2 says first.
inline constexpr std::string_view http2_preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

class Http2Connection final : public Connection, public ports::StreamHandler {
 public:
  // The stream is attached already, to somebody who hands on what it hears.
  Http2Connection(std::uint64_t id, const Owner& owner, std::unique_ptr<ports::Stream> stream);
  ~Http2Connection() override;

  void drain() override;
  void abandon() override;

  bool serves(std::uint64_t exchange) const override;
  void respond(std::uint64_t exchange, Response response) override;
  bool begin_stream(std::uint64_t exchange, Response head, StreamHead leaves) override;
  void send_head(std::uint64_t /*exchange*/) override {}  // it never waits
  bool write_record(std::uint64_t exchange, ByteView record) override;
  void set_trailers(std::uint64_t exchange, Headers& taken) override;
  void end_stream(std::uint64_t exchange) override;
  void cut(std::uint64_t exchange) override;
  std::size_t buffered(std::uint64_t exchange) const override;
  void on_gone(std::uint64_t exchange, std::function<void()> callback) override;
  void on_drained(std::uint64_t exchange, std::function<void()> callback) override;
  void watch(std::uint64_t exchange, Responder::Watcher watcher) override;
  void read_body(std::uint64_t exchange, std::function<void(ByteView)> piece,
                 std::function<void()> end) override;
  void hold_body(std::uint64_t exchange, bool held) override;

  void on_bytes(ByteView bytes) override;
  void on_eof() override;
  void on_drained() override;
  void on_closed(const Error& reason) override;

 private:
  // Its number is the stream's.
  struct Exchange {
    Request request;
    std::size_t head_size = 0;
    Instant deadline;  // for the whole request; later: for the client to take some of the answer
    bool has_head = false;
    bool is_whole = false;      // the request
    bool is_handed_on = false;  // to the handler
    bool in_pieces = false;
    // Of a body in pieces, what its reader has not got yet; of any other, see Request::body.
    Bytes waiting;
    bool is_held = false;
    std::function<void(ByteView)> piece;
    std::function<void()> end;

    bool is_answered = false;  // by a response, or the end of a stream
    bool is_streaming = false;
    bool head_only = false;
    Bytes out;  // what the client's window has no room for yet
    std::size_t sent = 0;
    Headers trailers;
    bool tells_drained = false;
    std::function<void()> gone;
    std::function<void()> drained;
    Responder::Watcher watcher;
  };
  // What libnghttp2 calls.
  struct Callbacks;
  struct Answers;

  Exchange* find(std::uint64_t exchange);
  // Precondition: its request is there, as far as it is waited for.
  void hand_on(std::uint64_t exchange);
  void refuse(std::uint64_t exchange, int status, const std::string& why);
  // Whatever became due by what came.
  void look_at(std::uint64_t exchange);
  void hand_on_body(std::uint64_t exchange);
  void take_field(Exchange& exchange, std::string_view name, std::string_view value) const;
  bool comes_in_pieces(const Exchange& exchange) const;
  void take_body(std::uint64_t id, Exchange& exchange, ByteView bytes);
  std::size_t bodies_size_max() const;
  void open_windows();
  void submit(std::uint64_t id, Exchange& exchange, const Response& head, bool has_body);
  bool send_trailers(std::uint64_t id, const Exchange& exchange);
  void forget(std::uint64_t exchange);
  // Sends what may be sent, and closes what is over.
  void flush();
  void vanish();
  void look_later();
  void look_at_time();

  const std::uint64_t id_;
  Owner owner_;
  std::unique_ptr<ports::Stream> stream_;
  nghttp2_session* session_ = nullptr;
  std::map<std::uint64_t, Exchange> exchanges_;
  std::map<std::uint64_t, bool> touched_;          // by what came: looked at once all of it is read
  std::size_t bodies_size_ = 0;                    // of requests that are not whole
  std::map<std::uint64_t, std::size_t> withheld_;  // window not given back yet, by stream
  std::uint64_t favoured_ = 0;                     // the body that may grow while the others wait
  bool is_inside_ = false;  // a call of the session that must not be called again
  bool is_draining_ = false;
  bool is_asked_ = false;  // whether it is there
  Instant heard_at_;
  std::optional<ports::UnixUser> user_;
  bool user_asked_ = false;
  ports::TimerId timer_;
  ports::Scope scope_;
};

}  // namespace synod::http
