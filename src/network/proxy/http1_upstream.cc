#include "network/proxy/http1_upstream.h"

#include <utility>

#include "network/proxy/context.h"
#include "platform/ports/sockets/tcp_controls.h"

namespace synod::proxy {
namespace {

constexpr Duration shared_idle_max = Duration::seconds(30);
// There may be one for every client.
constexpr Duration owned_idle_max = Duration::seconds(2);

}  // namespace

Http1Upstream::Http1Upstream(Context& context, Backend& backend, Dialed dialed)
    : context_(context), backend_(backend), stream_(std::move(dialed.stream)) {
  stream_->attach(context_.lane(), *this);
  watch_ = context_.losses().watch(backend.app, dialed.instance, *stream_);
}

void Http1Upstream::send(Outgoing outgoing, UpstreamHandler& handler) {
  handler_ = &handler;
  is_reused_ = is_idle_;
  request_size_ = 0;
  is_bound_ = outgoing.is_bound;
  is_idle_ = is_reusable_ = has_response_bytes_ = false;
  keeps_alive_ = outgoing.keeps_alive;
  owner_ = std::move(outgoing.owner);
  if (outgoing.request == nullptr) {
    is_tunnel_ = true;
    return write(outgoing.body);
  }
  const http::ProxiedRequest& request = *outgoing.request;
  request_framing_ = request.framing.kind;
  has_request_body_ = request.has_body();
  is_request_ended_ = outgoing.trailers != nullptr;
  Bytes bytes = http::upstream_head(request, keeps_alive_);
  http::append_framed(&bytes, request_framing_, outgoing.body);
  if (is_request_ended_) {
    http::append_body_end(&bytes, request_framing_, *outgoing.trailers);
  }
  put(std::move(bytes));
  using Expect = http::ResponseReader::Expect;
  reader_.emplace(request.method == "HEAD" ? Expect::no_body : Expect::body,
                  [this](ByteView piece) {
                    if (handler_ != nullptr) {
                      handler_->on_body(piece);
                    }
                  });
}

void Http1Upstream::put(Bytes bytes) {
  request_size_ += bytes.size();
  stream_->write(std::move(bytes));
}

void Http1Upstream::write(ByteView piece) { put(http::framed(request_framing_, piece)); }

void Http1Upstream::end(const http::Headers& trailers) {
  is_request_ended_ = true;
  Bytes bytes;
  http::append_body_end(&bytes, request_framing_, trailers);
  put(std::move(bytes));
}

bool Http1Upstream::half_close() {
  keeps_alive_ = false;
  stream_->shutdown_write();
  return true;
}

void Http1Upstream::release() {
  handler_ = nullptr;
  is_idle_ = is_reusable_ && context_.pool().keep(backend_, owner_, *this);
  if (!is_idle_) {
    return close();
  }
  idle_since_ = context_.lane().now();
  stream_->resume_reading();  // a slow client may have paused it
}

void Http1Upstream::close() {
  if (std::exchange(is_idle_, false)) {
    context_.pool().unkeep(backend_, owner_, *this);
  }
  if (!std::exchange(is_closed_, true)) {
    context_.pool().drop(backend_, *this);
  }
}

void Http1Upstream::tick(Instant now, bool is_unwanted) {
  const Duration idle_max = owner_.empty() ? shared_idle_max : owned_idle_max;
  if (is_idle_ && (is_unwanted || (!is_bound_ && now - idle_since_ > idle_max))) {
    close();
  }
}

void Http1Upstream::on_bytes(ByteView bytes) {
  if (handler_ == nullptr) {
    return close();
  }
  backend_.unanswered_since.reset();
  has_response_bytes_ = true;
  const ByteView rest =
      is_tunnel_ ? bytes : read_response(input_.empty() ? bytes : input_.append(bytes));
  if (handler_ == nullptr) {
    return;
  }
  if (is_tunnel_) {
    handler_->on_body(rest);
    input_.clear();
  } else if (reader_->is_done()) {
    is_reusable_ = keeps_alive_ && is_request_ended_ && rest.empty() && reader_->keep_alive() &&
                   stream_->buffered() == 0;
    input_.clear();
    return handler_->on_end(reader_->take_trailers());
  } else {
    input_ = Bytes(rest);
  }
  handler_->on_input_handled();
}

ByteView Http1Upstream::read_response(ByteView input) {
  while (handler_ != nullptr && !input.empty() && !reader_->is_done()) {
    const auto used = reader_->feed(input);
    if (!used) {
      fail();
      break;
    }
    input.remove_prefix(*used);
    if (const auto interim = reader_->take_interim()) {
      handler_->on_interim(*interim);
    } else if (reader_->has_head()) {
      read_head();
    } else if (*used == 0) {
      break;
    }
  }
  return input;
}

void Http1Upstream::read_head() {
  const http::Response head = reader_->take_head();
  is_tunnel_ = head.status == 101;
  if (is_tunnel_) {
    request_framing_ = http::Framing::Kind::none;
  }
  // Servers often reject or redirect a request without reading its body.
  keeps_alive_ = keeps_alive_ && !is_tunnel_ &&
                 (!has_request_body_ || head.status < 300 || (is_bound_ && head.status == 401));
  handler_->on_head(head, reader_->is_done() && !is_tunnel_);
}

void Http1Upstream::on_drained() {
  if (handler_ != nullptr) {
    handler_->on_request_taken();
  }
}

void Http1Upstream::on_eof() {
  if (handler_ != nullptr && (is_tunnel_ || reader_->feed_end())) {
    return handler_->on_end({});
  }
  // Its FIN acknowledges nothing of the request: it had closed before that arrived.
  const bool has_crossed = handler_ != nullptr && is_reused_ && !has_response_bytes_ &&
                           ports::unacknowledged(*stream_) >= request_size_;
  if (is_idle_ || has_crossed) {
    context_.pool().note_closed_idle(backend_, idle_since_);
  }
  has_crossed ? handler_->on_failed(UpstreamFailure::unprocessed) : fail();
}

void Http1Upstream::on_closed(const Error& reason) {
  handler_ != nullptr&& is_loss(reason) ? handler_->on_failed(UpstreamFailure::lost) : fail();
}

void Http1Upstream::fail() {
  if (handler_ == nullptr) {
    return close();
  }
  if (is_reused_ && keeps_alive_ && !has_response_bytes_) {
    context_.pool().note_dropped_request(backend_, idle_since_);
  }
  handler_->on_failed(has_response_bytes_ ? UpstreamFailure::broken : UpstreamFailure::no_response);
}

}  // namespace synod::proxy
