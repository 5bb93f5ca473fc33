// One connection of the Server, as those see it who answer what came by it: an exchange is one
// request with its answer, and all that is asked of another exchange than one at hand does nothing.
//
// connection.h has one exchange at a time (HTTP/1.1), http2.h many.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "platform/http/framing.h"
#include "platform/http/server.h"
#include "platform/ports/lane.h"

namespace synod::http {

// "Sun, 06 Nov 1994 08:49:37 GMT".
std::string http_date(WallTime time);

// The same, written anew only when the second changes.
class HttpDate {
 public:
  const std::string& at(WallTime time) {
    if (const std::int64_t second = time.millis / 1000; second != second_) {
      second_ = second;
      text_ = http_date(time);
    }
    return text_;
  }

 private:
  std::int64_t second_ = -1;
  std::string text_;
};

class LateHeads;

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  struct Owner {
    ports::Lane& lane;
    const ServerOptions& options;
    const Handler& handler;
    HttpDate& date;
    LateHeads& late_heads;
    // The connection has ended: forget it.
    std::function<void(std::uint64_t id)> ended;
    bool on_loopback = false;  // it came to a loopback address
  };

  Connection() = default;
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;
  virtual ~Connection() = default;

  // No further request after those at hand.
  virtual void drain() = 0;
  // The Server goes: closes without calling it back.
  virtual void abandon() = 0;

  // --- what Responder and ResponseStream ask for

  virtual bool serves(std::uint64_t exchange) const = 0;
  virtual void respond(std::uint64_t exchange, Response response) = 0;
  virtual bool begin_stream(std::uint64_t exchange, Response head, StreamHead leaves) = 0;
  // The head of the open stream, if it still waits.
  virtual void send_head(std::uint64_t exchange) = 0;
  virtual bool write_record(std::uint64_t exchange, ByteView record) = 0;
  virtual void set_trailers(std::uint64_t /*exchange*/, Headers& /*taken*/) {}
  virtual void end_stream(std::uint64_t exchange) = 0;
  virtual void cut(std::uint64_t exchange) = 0;
  virtual std::size_t buffered(std::uint64_t exchange) const = 0;
  virtual void on_gone(std::uint64_t exchange, std::function<void()> callback) = 0;
  virtual void on_drained(std::uint64_t exchange, std::function<void()> callback) = 0;
  virtual void watch(std::uint64_t exchange, Responder::Watcher watcher) = 0;

  // --- what RequestBody asks for

  virtual void read_body(std::uint64_t exchange, std::function<void(ByteView)> piece,
                         std::function<void()> end) = 0;
  virtual void hold_body(std::uint64_t exchange, bool held) = 0;

 protected:
  Responder responder(std::uint64_t exchange) { return {weak_from_this(), exchange}; }
};

// Why the request goes no further than here: another site's page has sent it, or its body cannot be
// unpacked. Unpacks it otherwise.
std::optional<Response> settle(const Connection::Owner& owner, Request& request);

// Fields that the server alone decides.
bool is_framing(std::string_view name);

}  // namespace synod::http
