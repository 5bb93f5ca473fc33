#include "platform/http/proxy_relay.h"

#include <utility>

#include "platform/http/framing.h"
#include "platform/ports/lane.h"

namespace synod::http {

namespace {

constexpr std::size_t relayed_bytes_max = 1 << 20;
constexpr std::size_t relay_idle_max = 3000;  // Prometheus asks every agent in turn
constexpr Duration judge_interval = Duration::seconds(1);

// Such a field would let other pages read the response.
bool is_cors_field(std::string_view name) {
  constexpr std::string_view cors = "access-control-";
  return equals_ignoring_case(name.substr(0, cors.size()), cors);
}

}  // namespace

struct Relay::Exchange {
  std::uint64_t number = 0;
  Responder responder;
  RequestBody body;
  std::unique_ptr<ResponseStream> answer;  // once the head of the answer is there
  std::unique_ptr<Call> call;
  Upstream upstream;
  bool has_head = false;
};

Relay::Relay(ports::Lane& lane, ports::Network& network, const ports::Tls& tls)
    : lane_(lane), client_(lane, network, {.tls = tls, .idle_connections_max = relay_idle_max}) {}

Relay::~Relay() = default;

void Relay::forward(Upstream upstream, const Request& request, Responder responder) {
  const std::uint64_t number = ++made_;
  Exchange& exchange = *(exchanges_[number] = std::make_unique<Exchange>());
  exchange.number = number;
  exchange.responder = std::move(responder);
  exchange.body = exchange.responder.body();
  exchange.upstream = std::move(upstream);
  Request asked;
  asked.method = request.method;
  asked.target = exchange.upstream.target.empty() ? request.target : exchange.upstream.target;
  asked.body = request.body;
  const Headers fields = end_to_end(request.headers);
  for (const char* name : {"Content-Type", "Accept", "Message-Content-Type", "Message-Accept",
                           "User-Agent", "Last-Event-ID", "Accept-Encoding"}) {
    if (const std::string* value = fields.find(name)) {
      asked.headers.set(name, *value);
    }
  }
  for (const auto& [name, value] : exchange.upstream.headers) {
    asked.headers.set(name, value);
  }
  CallOptions options;
  options.timeout = exchange.upstream.timeout;
  options.connect_timeout = exchange.upstream.connect_timeout;
  options.body_follows = request.in_pieces;
  StreamConsumer consumer;
  consumer.on_head = [this, &exchange](const Response& head) { on_head(exchange, head); };
  consumer.on_body = [&exchange](ByteView piece) { on_body(exchange, piece); };
  consumer.on_end = [this, &exchange](const Status& end) { on_end(exchange, end); };
  consumer.on_drained = [&exchange] { exchange.body.resume(); };
  exchange.call =
      client_.stream(exchange.upstream.to, std::move(asked), options, std::move(consumer));
  exchange.responder.on_closed(scope_.wrap([this, number] { forget(number); }));
  if ((exchange.upstream.why_over || exchange.upstream.is_gone) && !judges_) {
    judges_ = true;
    judge_later();
  }
  if (!options.body_follows) {
    return;
  }
  exchange.body.read(
      [&exchange](ByteView piece) {
        exchange.call->write(piece);
        if (exchange.call->unsent() > relayed_bytes_max) {
          exchange.body.pause();
        }
      },
      [&exchange] { exchange.call->end_body(); });
}

// A caller who loses a permission also loses the requests that are in progress.
void Relay::judge_later() {
  lane_.after(judge_interval, scope_.wrap([this] {
    judges_ = false;
    for (auto it = exchanges_.begin(); it != exchanges_.end();) {
      Exchange& exchange = *it->second;
      const bool awaits_head = exchange.upstream.is_gone && !exchange.has_head;
      if (awaits_head && exchange.upstream.is_gone()) {
        on_end(exchange, Error{ErrorCode::timed_out, "it has stopped responding"});
        it = exchanges_.erase(it);
        continue;
      }
      const auto last = exchange.upstream.why_over ? exchange.upstream.why_over() : std::nullopt;
      if (!last) {
        judges_ = judges_ || awaits_head || exchange.upstream.why_over;
        ++it;
        continue;
      }
      if (exchange.answer != nullptr) {
        exchange.answer->write_record(*last);
        exchange.answer->end();
      } else {
        exchange.responder.respond(text_response(403, "Permission for this request was revoked"));
      }
      it = exchanges_.erase(it);
    }
    if (judges_) {
      judge_later();
    }
  }));
}

// On a later turn: this may be inside of a call of what it owns.
void Relay::forget(std::uint64_t number) {
  lane_.after(Duration(), scope_.wrap([this, number] { exchanges_.erase(number); }));
}

void Relay::on_head(Exchange& exchange, const Response& head) {
  Response passed;
  passed.status = head.status;
  for (const auto& [name, value] : end_to_end(head.headers)) {
    if (!is_cors_field(name)) {
      passed.headers.add(name, value);
    }
  }
  std::optional<Response> whole =
      exchange.upstream.on_head ? exchange.upstream.on_head(passed) : std::nullopt;
  exchange.has_head = true;
  if (whole || is_bodiless(head.status)) {  // which have no body, not even an empty one
    exchange.responder.respond(whole ? std::move(*whole) : std::move(passed));
    forget(exchange.number);
    return;
  }
  exchange.answer = exchange.responder.stream(std::move(passed));
  exchange.answer->on_closed(scope_.wrap([this, number = exchange.number] { forget(number); }));
  exchange.answer->on_drained([&exchange] { exchange.call->resume(); });
}

void Relay::on_body(Exchange& exchange, ByteView piece) {
  if (exchange.answer == nullptr) {
    return;  // answered in its place
  }
  exchange.answer->write_record(piece);
  if (exchange.answer->buffered() > relayed_bytes_max) {
    exchange.call->pause();
  }
}

void Relay::on_end(Exchange& exchange, const Status& end) {
  forget(exchange.number);
  if (exchange.answer != nullptr) {
    end ? exchange.answer->end() : exchange.answer->cut();
  }
  if (std::exchange(exchange.has_head, true)) {
    return;
  }
  const Error error = end ? Error{ErrorCode::closed, "no response"} : end.error();
  if (exchange.upstream.on_failure) {
    exchange.upstream.on_failure(error, std::move(exchange.responder));
  } else {
    exchange.responder.respond(text_response(
        502, "Cannot reach " + to_string(exchange.upstream.to) + ": " + error.message));
  }
}

}  // namespace synod::http
