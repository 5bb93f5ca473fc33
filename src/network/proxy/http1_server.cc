#include "network/proxy/http1_server.h"

#include <utility>

#include "platform/ports/sockets/tcp_controls.h"

namespace synod::proxy {

Http1Server::Http1Server(ClientConnection& connection)
    : connection_(connection),
      context_(connection.context()),
      stream_(connection.stream()),
      active_at_(connection.accepted_at()) {}

// --- requests

void Http1Server::on_bytes(ByteView bytes) {
  is_active_ = is_active_ || !bytes.empty();
  if (is_raw_ && input_.empty() && exchange_ != nullptr) {
    exchange_->write(bytes);
  } else {
    input_.append(bytes);
  }
  advance();
}

// Any call of the Exchange may end it.
void Http1Server::advance() {
  if (connection_.is_closing()) {
    return;
  }
  if (exchange_ == nullptr) {
    read_head();
  }
  if (exchange_ != nullptr) {
    is_raw_ ? forward_raw() : read_body();
  }
  if (exchange_ != nullptr) {
    exchange_->start();
  }
  if (has_eof_) {
    handle_eof();
  } else if (exchange_ != nullptr && (is_raw_ || !is_body_ended_)
                 ? exchange_->is_congested()
                 : input_.size() - parsed_ > buffered_max) {
    stream_.pause_reading();
  } else {
    stream_.resume_reading();
  }
}

void Http1Server::advance_later() {
  context_.lane().post(scope_.wrap([this] { advance(); }));
}

void Http1Server::read_head() {
  const Client& client = connection_.client();
  if (!reader_) {
    // Some clients send an empty line after a body (RFC 9112, section 2.2).
    if (has_served_ || !client.destination) {
      input_.erase(0, input_.find_first_not_of("\r\n"));
    }
    // A client that does not read its responses gets no more of them.
    if (input_.empty() || stream_.buffered() > buffered_max) {
      return;
    }
    reader_.emplace(http::ReadBounds{context_.limits().header_size_max, SIZE_MAX, true});
  }
  const auto used = reader_->feed(ByteView(input_).substr(parsed_));
  if (!used) {
    return reject(used.error().status, used.error().why);
  }
  parsed_ += *used;
  if (!reader_->has_head()) {
    return;
  }
  http::Downstream origin = client.origin;
  origin.is_old_version = is_old_version_ = reader_->is_old_version();
  if (context_.rules_for(client) != nullptr && reader_->look_at_head().headers.has("Upgrade")) {
    origin.is_transparent = false;  // a tunnel would pass by the rules
    origin.is_trusted_proxy = true;
  }
  auto request = http::proxied_request(reader_->take_head(), origin);
  if (!request) {
    return reject(400, request.error().message);
  }
  input_.erase(0, parsed_);
  keeps_alive_ = reader_->keep_alive();
  begin(std::move(*request));
}

void Http1Server::begin(http::ProxiedRequest request) {
  parsed_ = 0;
  head_began_.reset();
  has_served_ = true;
  is_body_ended_ = false;
  response_framing_ = http::Framing::Kind::none;
  exchange_ = std::make_unique<Exchange>(context_, connection_.client(), *this, std::move(request));
}

void Http1Server::reject(int status, const std::string& why) {
  keeps_alive_ = false;
  http::ProxiedRequest request;
  if (connection_.client().destination) {
    is_raw_ = true;
    return begin(std::move(request));
  }
  request.method = reader_ ? reader_->look_at_head().method : "";
  begin(std::move(request));
  exchange_->fail(status, why);
}

void Http1Server::read_body() {
  if (is_body_ended_) {
    return;
  }
  if (!reader_->is_done()) {
    const auto used = reader_->feed(input_);
    if (!used) {
      return exchange_->fail(400, "The body of the request cannot be read.");
    }
    input_.erase(0, *used);
    exchange_->write(reader_->take_piece());
  }
  if (exchange_ != nullptr && reader_->is_done()) {
    is_body_ended_ = true;
    exchange_->end_body(reader_->take_trailers());
  }
}

void Http1Server::forward_raw() { exchange_->write(std::exchange(input_, {})); }

void Http1Server::resume_request() {
  if (exchange_ != nullptr && (is_raw_ || !is_body_ended_) && !exchange_->is_congested()) {
    stream_.resume_reading();
  }
}

void Http1Server::on_eof() {
  has_eof_ = true;
  advance();
}

void Http1Server::handle_eof() {
  if (exchange_ == nullptr && reader_ && connection_.client().destination) {
    reject(400, "");
    advance();
  } else if (exchange_ == nullptr) {
    if (reader_ || input_.empty()) {
      connection_.close_when_sent();
    }
  } else if (!is_raw_ && !is_body_ended_) {
    exchange_->fail(400, "The body of the request is incomplete.");
  } else {
    exchange_->end_input();
  }
}

// --- responses

std::string_view Http1Server::protocol() const { return is_old_version_ ? "HTTP/1.0" : "HTTP/1.1"; }

void Http1Server::send_interim(const http::Response& head) { output_ += http::interim_head(head); }

bool Http1Server::send_head(const http::ProxiedRequest& request, const http::Response& head, bool) {
  const bool keeps_alive =
      keeps_alive_ && !context_.is_draining() && (is_body_ended_ || head.status < 300);
  auto response = http::proxied_response(request, head, keeps_alive);
  if (!response) {
    return false;
  }
  keeps_alive_ = response->keeps_alive;
  response_framing_ = response->body;
  output_ = output_.empty() ? std::move(response->head) : output_ + response->head;
  if (head.status == 101) {
    is_raw_ = true;
    advance_later();
  }
  return true;
}

void Http1Server::send_body(ByteView piece) {
  http::append_framed(&output_, response_framing_, piece);
}

bool Http1Server::flush() {
  stream_.write(std::exchange(output_, {}));
  return stream_.buffered() <= buffered_max;
}

void Http1Server::finish(const http::Headers& trailers) {
  http::append_body_end(&output_, response_framing_, trailers);
  if (!keeps_alive_ || !is_body_ended_) {
    return abort();
  }
  flush();
  context_.dispose(std::move(exchange_));
  reader_.reset();
  is_active_ = true;
  if (!input_.empty() || has_eof_) {
    advance_later();
  } else {
    stream_.resume_reading();
  }
}

void Http1Server::abort() {
  flush();
  context_.dispose(std::move(exchange_));
  reader_.reset();
  connection_.close_when_sent();
}

void Http1Server::reset() {
  ports::reset(stream_);
  abort();
}

void Http1Server::on_drained() {
  is_active_ = true;
  if (exchange_ != nullptr) {
    exchange_->resume();
  } else if (!input_.empty()) {
    advance();
  }
}

void Http1Server::cancel() {
  if (exchange_ != nullptr) {
    exchange_->cancel();
  }
}

void Http1Server::tick(Instant now, bool is_reading) {
  if (std::exchange(is_active_, false) || is_reading) {
    active_at_ = now;
  }
  if (exchange_ != nullptr) {
    if (is_reading) {
      exchange_->touch();
    }
    return exchange_->tick(now);
  }
  if (reader_) {
    head_began_ = head_began_.value_or(now);
  }
  const bool is_routed = !connection_.client().destination;
  const bool is_late = is_routed ? head_began_ && now - *head_began_ > context_.limits().head_time
                                 : !has_served_ &&
                                       now - connection_.accepted_at() > first_request_within &&
                                       context_.rules_for(connection_.client()) == nullptr;
  if (is_late) {
    reject(408, "The request was not received in time.");
    advance();
  } else if (is_routed && (now - active_at_ > context_.limits().idle_max ||
                           (!reader_ && context_.is_drain_overdue(now)))) {
    connection_.close_when_sent();
  }
}

}  // namespace synod::proxy
