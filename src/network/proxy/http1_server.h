// HTTP/1 from a client: its requests one after the other, each handed to an Exchange.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "network/proxy/client_connection.h"
#include "network/proxy/exchange.h"
#include "platform/http/reader.h"

namespace synod::proxy {

// A client with a fixed destination that has sent no request by then may wait for the server to
// speak first, and gets a tunnel.
inline constexpr Duration first_request_within = Duration::seconds(1);

class Http1Server final : public ClientProtocol, public Downstream {
 public:
  explicit Http1Server(ClientConnection& connection);

  void on_bytes(ByteView bytes) override;
  void on_eof() override;
  void on_drained() override;
  void tick(Instant now, bool is_reading) override;
  void cancel() override;

 private:
  std::string_view protocol() const override;
  void send_interim(const http::Response& head) override;
  bool send_head(const http::ProxiedRequest& request, const http::Response& head,
                 bool is_last) override;
  void send_body(ByteView piece) override;
  bool flush() override;
  void resume_request() override;
  void finish(const http::Headers& trailers) override;
  void abort() override;
  void reset() override;

  void advance();
  void advance_later();
  void read_head();
  void read_body();
  void forward_raw();
  void begin(http::ProxiedRequest request);
  // Or opens a tunnel, if the client has a fixed destination.
  void reject(int status, const std::string& why);
  void handle_eof();

  ClientConnection& connection_;
  Context& context_;
  ports::Stream& stream_;
  Bytes input_;
  std::size_t parsed_ = 0;  // of input_, which keeps an incomplete head for a tunnel
  Bytes output_;
  std::optional<http::RequestReader> reader_;
  std::unique_ptr<Exchange> exchange_;
  http::Framing::Kind response_framing_ = http::Framing::Kind::none;
  Instant active_at_;
  std::optional<Instant> head_began_;  // as the first tick saw it
  bool is_active_ = false;             // since the last tick
  bool has_served_ = false;
  bool keeps_alive_ = false;
  bool is_old_version_ = false;
  bool is_body_ended_ = false;
  bool is_raw_ = false;  // after an upgrade, or in a tunnel
  bool has_eof_ = false;
  ports::Scope scope_;
};

}  // namespace synod::proxy
