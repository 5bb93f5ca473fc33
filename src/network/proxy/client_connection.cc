#include "network/proxy/client_connection.h"

#include <utility>

#include "network/proxy/http1_server.h"
#include "network/proxy/http2_server.h"

namespace synod::proxy {
namespace {

constexpr ByteView http2_preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

}  // namespace

ClientConnection::ClientConnection(Context& context, Client client,
                                   std::unique_ptr<ports::Stream> stream,
                                   std::function<void()> on_closed)
    : context_(context),
      client_(std::move(client)),
      stream_(std::move(stream)),
      on_closed_(std::move(on_closed)),
      accepted_at_(context.lane().now()),
      progress_at_(accepted_at_) {
  stream_->attach(context_.lane(), *this);
  client_.origin = {.address = stream_->peer().address.host,
                    .by_tls = stream_->by_tls(),
                    .is_trusted_proxy = context_.limits().is_behind_proxy,
                    .is_transparent = client_.destination.has_value()};
}

// An app that is called directly keeps its own HTTP/2, unless its port's name promises that.
bool ClientConnection::may_speak_http2() const {
  if (!client_.destination || context_.rules_for(client_) != nullptr) {
    return true;
  }
  const names::core::Row* row = context_.cluster().table.find(client_.destination->app);
  const std::size_t port = client_.destination->port;
  return row != nullptr && port < row->app.ports.size() && speaks_http2(row->app.ports[port]);
}

void ClientConnection::begin(bool is_http2) {
  if (is_http2) {
    protocol_ = std::make_unique<Http2Server>(*this);
  } else {
    protocol_ = std::make_unique<Http1Server>(*this);
  }
  protocol_->on_bytes(std::exchange(first_bytes_, {}));
}

void ClientConnection::on_bytes(ByteView bytes) {
  if (is_closing_) {
    return;
  }
  if (protocol_ != nullptr) {
    return protocol_->on_bytes(bytes);
  }
  first_bytes_.append(bytes);
  if (first_bytes_.starts_with(http2_preface)) {
    begin(may_speak_http2());
  } else if (!http2_preface.starts_with(first_bytes_)) {
    begin(false);
  }
}

void ClientConnection::on_eof() {
  if (is_closing_) {
    return;
  }
  if (protocol_ == nullptr) {
    begin(false);
  }
  protocol_->on_eof();
}

void ClientConnection::on_drained() {
  if (is_closing_) {
    stream_->close();
  } else if (protocol_ != nullptr) {
    protocol_->on_drained();
  }
}

void ClientConnection::close_when_sent() {
  is_closing_ = true;
  if (stream_->buffered() == 0) {
    stream_->close();
  }
}

void ClientConnection::on_closed(const Error&) {
  is_closing_ = true;
  if (protocol_ != nullptr) {
    protocol_->cancel();
  }
  if (client_.destination || !client_.bound.empty()) {
    context_.pool().close_idle_of(client_.key);
  }
  on_closed_();
}

void ClientConnection::tick(Instant now) {
  const std::size_t buffered = stream_->buffered();
  const bool is_reading = buffered < std::exchange(buffered_at_tick_, buffered);
  if (is_reading || !is_closing_) {
    progress_at_ = now;
  }
  if (is_closing_) {
    if (!client_.destination && now - progress_at_ > context_.limits().idle_max) {
      stream_->close();
    }
  } else if (protocol_ != nullptr) {
    protocol_->tick(now, is_reading);
  } else if (client_.destination ? now - accepted_at_ > first_request_within &&
                                       context_.rules_for(client_) == nullptr
                                 : now - accepted_at_ > context_.limits().idle_max ||
                                       context_.is_drain_overdue(now)) {
    begin(false);  // which knows what to do with a silent client
    protocol_->tick(now, false);
  }
}

}  // namespace synod::proxy
