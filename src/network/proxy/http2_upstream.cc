#include "network/proxy/http2_upstream.h"

#include <utility>

#include "network/proxy/context.h"
#include "network/proxy/http2_fields.h"

namespace synod::proxy {
namespace {

constexpr Duration multiplexed_idle_max = Duration::seconds(30);

}  // namespace

class Http2Upstream::Call final : public Upstream, public Disposable {
 public:
  explicit Call(Http2Upstream& connection) : connection_(connection) {}

  const Backend& backend() const override { return connection_.backend_; }

  void send(Outgoing outgoing, UpstreamHandler& handler) override {
    handler_ = &handler;
    const bool is_last =
        outgoing.body.empty() && outgoing.trailers != nullptr && outgoing.trailers->size() == 0;
    id_ = session().send_request(fields_of_request(*outgoing.request), is_last);
    connection_.calls_[id_] = std::move(connection_.opened_);
    write(outgoing.body);
    if (outgoing.trailers != nullptr) {
      end(*outgoing.trailers);
    }
  }

  void write(ByteView piece) override { session().send_data(id_, piece); }
  void end(const http::Headers& trailers) override { session().send_end(id_, trailers); }
  bool half_close() override { return false; }
  std::size_t buffered() const override { return connection_.session_.buffered(id_); }
  void pause() override { is_paused_ = true; }

  void resume() override {
    is_paused_ = false;
    session().consume(id_, std::exchange(unconsumed_, 0));
  }

  void release() override {
    handler_ = nullptr;
    session().cancel(id_);
    connection_.context_.dispose(std::move(connection_.calls_.extract(id_).mapped()));
  }

  void on_fields(const http::Headers& fields, bool is_last) {
    if (has_head_) {
      trailers_ = fields;
      return fields.size() != 0 && are_valid_trailers(fields)
                 ? void()
                 : handler_->on_failed(UpstreamFailure::broken);
    }
    const auto head = response_of_fields(fields);
    if (!head) {
      return handler_->on_failed(UpstreamFailure::broken);
    }
    has_head_ = head->status >= 200;
    has_head_ ? handler_->on_head(*head, is_last) : handler_->on_interim(*head);
    if (handler_ != nullptr) {
      handler_->on_input_handled();
    }
  }

  void on_data(ByteView piece) {
    unconsumed_ += piece.size();
    handler_->on_body(piece);
    handler_->on_input_handled();
    if (!is_paused_) {
      resume();
    }
  }

  void on_end() { handler_->on_end(trailers_); }
  void on_sent() { handler_->on_request_taken(); }

  void on_closed(bool is_refused) {
    handler_->on_failed(connection_.is_lost_ ? UpstreamFailure::lost
                        : has_head_          ? UpstreamFailure::broken
                        : is_refused         ? UpstreamFailure::unprocessed
                                             : UpstreamFailure::no_response);
  }

 private:
  Http2Session& session() { return connection_.session_; }

  Http2Upstream& connection_;
  UpstreamHandler* handler_ = nullptr;
  StreamId id_ = 0;
  http::Headers trailers_;
  std::size_t unconsumed_ = 0;
  bool has_head_ = false;
  bool is_paused_ = false;
};

Http2Upstream::Http2Upstream(Context& context, Backend& backend, Dialed dialed)
    : context_(context),
      backend_(backend),
      stream_(std::move(dialed.stream)),
      session_(Http2Session::Role::client, context.lane(), *stream_, *this,
               context.limits().header_size_max),
      used_at_(context.lane().now()) {
  stream_->attach(context_.lane(), *this);
  watch_ = context_.losses().watch(backend.app, dialed.instance, *stream_);
}

Http2Upstream::~Http2Upstream() = default;

Upstream& Http2Upstream::open() {
  used_at_ = context_.lane().now();
  opened_ = std::make_unique<Call>(*this);
  return *opened_;
}

void Http2Upstream::tick(Instant now, bool is_unwanted) {
  is_retired_ = is_retired_ || is_unwanted;
  if (calls_.empty() && (is_retired_ || now - used_at_ > multiplexed_idle_max)) {
    close();
  }
}

void Http2Upstream::on_bytes(ByteView bytes) {
  if (!is_closed_) {
    backend_.unanswered_since.reset();
    session_.receive(bytes);
  }
}

void Http2Upstream::on_closed(const Error& reason) {
  is_lost_ = is_loss(reason);
  close();
}

Http2Upstream::Call* Http2Upstream::find(StreamId id) {
  const auto it = calls_.find(id);
  return it == calls_.end() ? nullptr : it->second.get();
}

void Http2Upstream::on_fields(StreamId id, const http::Headers& fields, bool is_last) {
  if (Call* call = find(id)) {
    call->on_fields(fields, is_last);
  }
}

void Http2Upstream::on_data(StreamId id, ByteView piece) {
  if (Call* call = find(id)) {
    call->on_data(piece);
  }
}

void Http2Upstream::on_stream_end(StreamId id) {
  if (Call* call = find(id)) {
    call->on_end();
  }
}

void Http2Upstream::on_stream_sent(StreamId id) {
  if (Call* call = find(id)) {
    call->on_sent();
  }
}

void Http2Upstream::on_stream_closed(StreamId id, bool is_refused) {
  if (Call* call = find(id)) {
    call->on_closed(is_refused);
  }
}

void Http2Upstream::close() {
  if (std::exchange(is_closed_, true)) {
    return;
  }
  std::erase(backend_.multiplexed, this);
  while (!calls_.empty()) {
    calls_.begin()->second->on_closed(false);  // its handler releases it
  }
  context_.pool().drop(backend_, *this);
}

}  // namespace synod::proxy
