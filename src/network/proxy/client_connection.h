// A client's connection. Its first bytes decide between HTTP/1 and HTTP/2, by TLS too.
#pragma once

#include <functional>
#include <memory>

#include "network/proxy/context.h"

namespace synod::proxy {

// One version of HTTP on a ClientConnection.
class ClientProtocol {
 public:
  virtual ~ClientProtocol() = default;
  virtual void on_bytes(ByteView bytes) = 0;
  virtual void on_eof() = 0;
  virtual void on_drained() = 0;
  // `is_reading`: the client has taken bytes since the last tick.
  virtual void tick(Instant now, bool is_reading) = 0;
  // The connection is over: so are its requests.
  virtual void cancel() = 0;
};

class ClientConnection final : public ports::StreamHandler, public Disposable {
 public:
  ClientConnection(Context& context, Client client, std::unique_ptr<ports::Stream> stream,
                   std::function<void()> on_closed);

  Context& context() const { return context_; }
  const Client& client() const { return client_; }
  ports::Stream& stream() const { return *stream_; }
  Instant accepted_at() const { return accepted_at_; }

  // Stream::close() alone would drop what a slow client has not taken within a few seconds.
  void close_when_sent();
  bool is_closing() const { return is_closing_; }
  void tick(Instant now);

 private:
  void on_bytes(ByteView bytes) override;
  void on_eof() override;
  void on_drained() override;
  void on_closed(const Error& reason) override;

  bool may_speak_http2() const;
  void begin(bool is_http2);

  Context& context_;
  Client client_;
  std::unique_ptr<ports::Stream> stream_;
  const std::function<void()> on_closed_;
  const Instant accepted_at_;
  Instant progress_at_;
  Bytes first_bytes_;
  std::unique_ptr<ClientProtocol> protocol_;
  std::size_t buffered_at_tick_ = 0;
  bool is_closing_ = false;
};

}  // namespace synod::proxy
