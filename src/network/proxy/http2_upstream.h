// A cleartext HTTP/2 connection to an instance, shared by the requests of all clients.
#pragma once

#include <map>
#include <memory>

#include "network/proxy/http2_session.h"
#include "network/proxy/loss_watch.h"
#include "network/proxy/pool.h"

namespace synod::proxy {

class Http2Upstream final : public BackendConnection,
                            public ports::StreamHandler,
                            public Http2Handler {
 public:
  Http2Upstream(Context& context, Backend& backend, Dialed dialed);
  ~Http2Upstream() override;

  bool has_room() const { return !is_retired_ && session_.can_open_stream(); }
  // For one request, which must be sent at once.
  Upstream& open();
  void tick(Instant now, bool is_unwanted) override;

 private:
  class Call;

  void on_bytes(ByteView bytes) override;
  void on_eof() override { close(); }
  void on_drained() override { session_.on_drained(); }
  void on_closed(const Error& reason) override;

  void on_fields(StreamId id, const http::Headers& fields, bool is_last) override;
  void on_data(StreamId id, ByteView piece) override;
  void on_stream_end(StreamId id) override;
  void on_stream_sent(StreamId id) override;
  void on_stream_closed(StreamId id, bool is_refused) override;
  void on_session_end() override { close(); }

  Call* find(StreamId id);
  void close();

  Context& context_;
  Backend& backend_;
  std::unique_ptr<ports::Stream> stream_;
  std::unique_ptr<LossWatch::Registration> watch_;
  Http2Session session_;
  std::unique_ptr<Call> opened_;  // until it has an id
  std::map<StreamId, std::unique_ptr<Call>> calls_;
  Instant used_at_;
  bool is_retired_ = false;
  bool is_lost_ = false;
  bool is_closed_ = false;
};

}  // namespace synod::proxy
