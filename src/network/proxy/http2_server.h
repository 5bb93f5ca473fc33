// HTTP/2 from a client: each stream is handed to an Exchange.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "network/proxy/client_connection.h"
#include "network/proxy/http2_session.h"

namespace synod::proxy {

class Http2Server final : public ClientProtocol, public Http2Handler {
 public:
  explicit Http2Server(ClientConnection& connection);
  ~Http2Server() override;

  void on_bytes(ByteView bytes) override;
  void on_eof() override { on_session_end(); }
  void on_drained() override;
  void tick(Instant now, bool is_reading) override;
  void cancel() override;

 private:
  class Request;

  void on_fields(StreamId id, const http::Headers& fields, bool is_last) override;
  void on_data(StreamId id, ByteView piece) override;
  void on_stream_end(StreamId id) override;
  void on_stream_sent(StreamId id) override;
  void on_stream_closed(StreamId id, bool is_refused) override;
  void on_session_end() override;

  Request* find(StreamId id);

  ClientConnection& connection_;
  Context& context_;
  Http2Session session_;
  std::map<StreamId, std::unique_ptr<Request>> requests_;
  std::vector<StreamId> unstarted_;
  Instant active_at_;
  bool is_active_ = false;  // since the last tick
  bool has_announced_shutdown_ = false;
  bool is_shut_down_ = false;
};

}  // namespace synod::proxy
