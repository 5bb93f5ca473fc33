// One request at an instance, in either version of HTTP.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "platform/http/proxy.h"

namespace synod::proxy {

// Its destructor calls nobody.
class Disposable {
 public:
  virtual ~Disposable() = default;
};

enum class UpstreamFailure : std::uint8_t {
  unprocessed,  // the instance has not looked at the request
  no_response,  // the connection or stream ended before the first byte
  broken,       // the response is malformed or incomplete
  lost,         // the instance's machine is
};

// After on_end or on_failed it releases the Upstream; it may do so in any other call too.
class UpstreamHandler {
 public:
  virtual ~UpstreamHandler() = default;
  virtual void on_interim(const http::Response& head) = 0;
  // `is_last`: neither a body nor trailers follow.
  virtual void on_head(const http::Response& head, bool is_last) = 0;
  virtual void on_body(ByteView piece) = 0;
  // All bytes read so far have been passed on: the time to flush.
  virtual void on_input_handled() = 0;
  virtual void on_end(const http::Headers& trailers) = 0;
  virtual void on_failed(UpstreamFailure failure) = 0;
  // The instance has taken all that was written.
  virtual void on_request_taken() = 0;
};

// What there is of a request when it gets a connection.
struct Outgoing {
  const http::ProxiedRequest* request = nullptr;  // nullptr: a tunnel, whose first bytes are `body`
  ByteView body;
  const http::Headers* trailers = nullptr;  // nullptr: more of the body follows
  // HTTP/1: whether the connection may be used again, and by whom ("": by any client).
  bool keeps_alive = false;
  std::string owner;
  bool is_bound = false;  // the owner has authenticated it, and needs this very one again
};

struct Backend;

// No call calls the handler.
class Upstream {
 public:
  virtual ~Upstream() = default;
  virtual const Backend& backend() const = 0;
  virtual void send(Outgoing outgoing, UpstreamHandler& handler) = 0;
  virtual void write(ByteView piece) = 0;
  virtual void end(const http::Headers& trailers) = 0;
  // Passes on the client's end of file. False: the protocol has none.
  virtual bool half_close() = 0;
  virtual std::size_t buffered() const = 0;
  virtual void pause() = 0;
  virtual void resume() = 0;
  // The last call: cancels the request unless it is complete.
  virtual void release() = 0;
};

}  // namespace synod::proxy
