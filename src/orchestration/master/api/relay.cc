#include "orchestration/master/api/relay.h"

#include "platform/http/framing.h"
#include "platform/http/members.h"
#include "platform/ports/lane.h"

namespace synod::master {

namespace {

constexpr std::size_t relayed_bytes_max = 1 << 20;
constexpr Duration relay_connect_timeout = Duration::seconds(5);
constexpr Duration judge_interval = Duration::seconds(1);

// Such a field would let other pages read the response.
bool is_cors_field(std::string_view name) {
  constexpr std::string_view cors = "access-control-";
  return http::equals_ignoring_case(name.substr(0, cors.size()), cors);
}

}  // namespace

struct Relay::Exchange {
  std::uint64_t number = 0;
  http::Responder responder;
  http::RequestBody body;
  std::unique_ptr<http::ResponseStream> answer;  // once the head of the answer is there
  std::unique_ptr<http::Call> call;
  Way way;
};

Relay::Relay(ports::Lane& lane, ports::Network& network, const ports::Tls& tls)
    : lane_(lane), client_(lane, network, {.tls = tls}) {}

Relay::~Relay() = default;

void Relay::pass(Way way, const http::Request& request, http::Responder responder) {
  const std::uint64_t number = ++made_;
  Exchange& exchange = *(exchanges_[number] = std::make_unique<Exchange>());
  exchange.number = number;
  exchange.responder = std::move(responder);
  exchange.body = exchange.responder.body();
  exchange.way = std::move(way);
  http::Request asked;
  asked.method = request.method;
  asked.target = exchange.way.target;
  asked.body = request.body;
  const http::Headers fields = http::end_to_end(request.headers);
  for (const char* name : {"Content-Type", "Accept", "Message-Content-Type", "Message-Accept",
                           "User-Agent", "Last-Event-ID", "Accept-Encoding"}) {
    if (const std::string* value = fields.find(name)) {
      asked.headers.set(name, *value);
    }
  }
  for (const auto& [name, value] : exchange.way.shows) {
    asked.headers.set(name, value);
  }
  if (exchange.way.is_told_for_whom) {
    http::sign(&asked.headers, vouch_, request.pass.who());
  }
  http::CallOptions options;
  options.timeout = exchange.way.patience;
  options.connect_timeout = relay_connect_timeout;
  options.body_follows = request.in_pieces;
  http::StreamConsumer consumer;
  consumer.on_head = [this, &exchange](const http::Response& head) { on_head(exchange, head); };
  consumer.on_body = [this, &exchange](ByteView piece) { on_body(exchange, piece); };
  consumer.on_end = [this, &exchange](const Status& end) { on_end(exchange, end); };
  consumer.on_drained = [&exchange] { exchange.body.resume(); };
  exchange.call = client_.stream(exchange.way.to, std::move(asked), options, std::move(consumer));
  exchange.responder.on_closed(scope_.wrap([this, number] { forget(number); }));
  if (exchange.way.why_over && !judges_) {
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

// Who loses a right, or whose grant ends, does not go on with what they began.
void Relay::judge_later() {
  lane_.after(judge_interval, scope_.wrap([this] {
    judges_ = false;
    for (auto it = exchanges_.begin(); it != exchanges_.end();) {
      Exchange& exchange = *it->second;
      const auto last = exchange.way.why_over ? exchange.way.why_over() : std::nullopt;
      if (!last) {
        judges_ = judges_ || exchange.way.why_over;
        ++it;
        continue;
      }
      if (exchange.answer != nullptr) {
        exchange.answer->write_record(*last);
        exchange.answer->end();
      } else {
        exchange.responder.respond(http::text_response(403, "You may not go on with this"));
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

void Relay::on_head(Exchange& exchange, const http::Response& head) {
  if (head.status == 307) {  // it names another address, which the caller need not reach
    exchange.responder.respond(http::text_response(
        503, exchange.way.whom + " at " + to_string(exchange.way.to) + " does not lead any more"));
    forget(exchange.number);
    return;
  }
  http::Response passed;
  passed.status = head.status;
  for (const auto& [name, value] : http::end_to_end(head.headers)) {
    if (!is_cors_field(name)) {
      passed.headers.add(name, value);
    }
  }
  // Files of tasks come this way too: none of them may act as a page of ours.
  passed.headers.set("X-Content-Type-Options", "nosniff");
  passed.headers.set("Content-Security-Policy", "sandbox");
  if (http::is_bodiless(head.status)) {  // which have no body, not even an empty one
    exchange.responder.respond(std::move(passed));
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
  if (exchange.answer == nullptr) {
    const bool refused = !end.ok() && end.error().code == ErrorCode::refused;
    exchange.responder.respond(http::text_response(
        refused ? exchange.way.status_when_refused : 502,
        exchange.way.whom + " at " + to_string(exchange.way.to) +
            " cannot be asked: " + (end.ok() ? "it said nothing" : end.error().message)));
  } else if (end.ok()) {
    exchange.answer->end();
  } else {
    exchange.answer->cut();
  }
  forget(exchange.number);
}

}  // namespace synod::master
