// An HTTP/1.1 connection to an instance: one request at a time, or a tunnel.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "network/proxy/loss_watch.h"
#include "network/proxy/pool.h"
#include "platform/http/reader.h"

namespace synod::proxy {

class Http1Upstream final : public Upstream, public BackendConnection, public ports::StreamHandler {
 public:
  Http1Upstream(Context& context, Backend& backend, Dialed dialed);

  Instant idle_since() const { return idle_since_; }
  void close();
  void tick(Instant now, bool is_unwanted) override;

  const Backend& backend() const override { return backend_; }
  void send(Outgoing outgoing, UpstreamHandler& handler) override;
  void write(ByteView piece) override;
  void end(const http::Headers& trailers) override;
  bool half_close() override;
  std::size_t buffered() const override { return stream_->buffered(); }
  void pause() override { stream_->pause_reading(); }
  void resume() override { stream_->resume_reading(); }
  void release() override;

 private:
  void on_bytes(ByteView bytes) override;
  void on_eof() override;
  void on_drained() override;
  void on_closed(const Error& reason) override;

  // Returns what is left of the input.
  ByteView read_response(ByteView input);
  void read_head();
  void fail();
  void put(Bytes bytes);

  Context& context_;
  Backend& backend_;
  std::unique_ptr<ports::Stream> stream_;
  std::unique_ptr<LossWatch::Registration> watch_;
  UpstreamHandler* handler_ = nullptr;
  std::optional<http::ResponseReader> reader_;
  Bytes input_;  // that the reader could not use yet
  http::Framing::Kind request_framing_ = http::Framing::Kind::none;
  std::string owner_;
  Instant idle_since_;
  std::size_t request_size_ = 0;  // written so far
  bool is_reused_ = false;
  bool is_bound_ = false;
  bool has_request_body_ = false;
  bool is_request_ended_ = false;
  bool has_response_bytes_ = false;
  bool keeps_alive_ = false;
  bool is_reusable_ = false;  // the response is complete, and nothing is left over
  bool is_tunnel_ = false;
  bool is_idle_ = false;
  bool is_closed_ = false;
};

}  // namespace synod::proxy
