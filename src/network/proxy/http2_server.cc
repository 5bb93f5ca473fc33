#include "network/proxy/http2_server.h"

#include <utility>

#include "network/proxy/exchange.h"
#include "network/proxy/http2_fields.h"

namespace synod::proxy {
namespace {

// A caller of a virtual IP gets what a server without a limit would give it. The streams are spread
// over as many connections to instances as they need.
constexpr std::uint32_t transparent_streams_max = 100'000;

}  // namespace

class Http2Server::Request final : public Downstream, public Disposable {
 public:
  Request(Http2Server& server, StreamId id, http::ProxiedRequest request)
      : server_(server),
        session_(server.session_),
        id_(id),
        exchange_(server.context_, server.connection_.client(), *this, std::move(request)) {}

  Exchange& exchange() { return exchange_; }

  void on_data(ByteView piece) {
    unconsumed_ += piece.size();
    exchange_.write(piece);
    resume_request();
  }

  void on_trailers(const http::Headers& fields) {
    trailers_ = fields;
    if (fields.size() == 0 || !are_valid_trailers(fields)) {
      exchange_.fail(400, "The trailer fields are malformed or too large.");
    }
  }

  void on_end() { exchange_.end_body(trailers_); }

  void tick(Instant now, bool is_reading) {
    const std::size_t buffered = session_.buffered(id_);
    const bool has_moved = buffered < std::exchange(buffered_at_tick_, buffered);
    if (has_moved || (is_reading && buffered != 0)) {
      exchange_.touch();
      finished_at_.reset();
    }
    exchange_.tick(now);
    // The rest of a finished response waits only while the client reads.
    if (is_finished_ && !server_.connection_.client().destination) {
      finished_at_ = finished_at_.value_or(now);
      const Duration idle_max = server_.context_.limits().idle_max;
      if (now - *finished_at_ > idle_max * 2) {
        server_.connection_.stream().close();  // not even the reset could be sent
      } else if (now - *finished_at_ > idle_max) {
        session_.cancel(id_);
      }
    }
  }

 private:
  std::string_view protocol() const override { return "HTTP/2"; }

  void send_interim(const http::Response& head) override {
    session_.send_interim(id_, fields_of_response(head));
  }

  bool send_head(const http::ProxiedRequest&, const http::Response& head, bool is_last) override {
    if (head.status < 200) {
      return false;
    }
    session_.send_response(id_, fields_of_response(head), is_last);
    return true;
  }

  void send_body(ByteView piece) override { session_.send_data(id_, piece); }
  bool flush() override { return session_.buffered(id_) <= buffered_max / 2; }

  void resume_request() override {
    if (!exchange_.is_congested()) {
      session_.consume(id_, std::exchange(unconsumed_, 0));
    }
  }

  void finish(const http::Headers& trailers) override {
    is_finished_ = true;
    session_.send_end(id_, trailers);
  }

  void abort() override {
    is_finished_ = true;
    session_.cancel(id_);
  }

  Http2Server& server_;
  Http2Session& session_;
  const StreamId id_;
  Exchange exchange_;
  http::Headers trailers_;
  std::size_t unconsumed_ = 0;
  std::size_t buffered_at_tick_ = 0;
  std::optional<Instant> finished_at_;
  bool is_finished_ = false;
};

Http2Server::Http2Server(ClientConnection& connection)
    : connection_(connection),
      context_(connection.context()),
      session_(Http2Session::Role::server, context_.lane(), connection.stream(), *this,
               context_.limits().header_size_max,
               connection.client().destination ? transparent_streams_max : usual_streams_max),
      active_at_(connection.accepted_at()) {}

Http2Server::~Http2Server() = default;

void Http2Server::on_bytes(ByteView bytes) {
  session_.receive(bytes);
  // Only now, so that a request leaves together with its body, and not at all if it was reset.
  for (const StreamId id : std::exchange(unstarted_, {})) {
    if (Request* request = find(id)) {
      request->exchange().start();
    }
  }
  // A client that does not read gets no more replies queued.
  if (connection_.stream().buffered() >= buffered_max) {
    connection_.stream().pause_reading();
  }
}

void Http2Server::on_drained() {
  connection_.stream().resume_reading();
  session_.on_drained();
}

Http2Server::Request* Http2Server::find(StreamId id) {
  const auto it = requests_.find(id);
  return it == requests_.end() ? nullptr : it->second.get();
}

void Http2Server::on_fields(StreamId id, const http::Headers& fields, bool is_last) {
  if (Request* known = find(id)) {
    return known->on_trailers(fields);
  }
  const auto head = request_of_fields(fields, is_last);
  auto proxied = head ? http::proxied_request(*head, connection_.client().origin)
                      : Result<http::ProxiedRequest>(head.error());
  if (proxied) {
    proxied->wants_websocket = false;
    requests_[id] = std::make_unique<Request>(*this, id, std::move(*proxied));
    unstarted_.push_back(id);
    return;
  }
  http::ProxiedRequest rejected;
  rejected.method = head ? head->method : "";
  requests_[id] = std::make_unique<Request>(*this, id, std::move(rejected));
  if (fields.size() == 0) {
    requests_[id]->exchange().fail(431, "The header of the request exceeds 64 KiB.");
  } else {
    requests_[id]->exchange().fail(400, proxied.error().message);
  }
}

void Http2Server::on_data(StreamId id, ByteView piece) {
  if (Request* request = find(id)) {
    request->on_data(piece);
  }
}

void Http2Server::on_stream_end(StreamId id) {
  if (Request* request = find(id)) {
    request->on_end();
  }
}

void Http2Server::on_stream_sent(StreamId id) {
  if (Request* request = find(id)) {
    request->exchange().resume();
  }
}

void Http2Server::on_stream_closed(StreamId id, bool) {
  if (auto node = requests_.extract(id)) {
    is_active_ = true;
    node.mapped()->exchange().cancel();
    context_.dispose(std::move(node.mapped()));
  }
}

void Http2Server::on_session_end() {
  cancel();
  connection_.close_when_sent();
}

void Http2Server::cancel() {
  for (const auto& [id, request] : requests_) {
    request->exchange().cancel();
  }
}

void Http2Server::tick(Instant now, bool is_reading) {
  for (const auto& [id, request] : requests_) {
    request->tick(now, is_reading);
  }
  if (std::exchange(is_active_, false) || !requests_.empty()) {
    active_at_ = now;
  }
  // Pings and incomplete field blocks do not count as activity.
  const Duration idle = connection_.client().destination ? Duration() : now - active_at_;
  const Duration idle_max = context_.limits().idle_max;
  if ((context_.is_draining() || idle > idle_max) && !has_announced_shutdown_) {
    has_announced_shutdown_ = true;
    session_.announce_shutdown();
  } else if ((context_.is_drain_overdue(now) || idle > idle_max + Duration::seconds(1)) &&
             !std::exchange(is_shut_down_, true)) {
    session_.shut_down();
  } else if (idle > idle_max * 2) {
    connection_.stream().close();
  }
}

}  // namespace synod::proxy
