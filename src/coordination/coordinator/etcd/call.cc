#include "coordination/coordinator/etcd/call.h"

#include "coordination/etcdwire/gateway.h"
#include "platform/grpc/grpc.h"
#include "platform/http/printable.h"
#include "platform/json/writer.h"

#include <utility>

namespace synod::coordinator::etcd {
namespace {

constexpr std::size_t stream_high_water_bytes = 1 << 20;
constexpr int grpc_cancelled = 1;
constexpr std::size_t logged_key_size_max = 200;
// A call that waits takes more memory than such a response.
constexpr std::size_t tiny_response_bytes = 1024;

OutputBudget::Need need_of(std::size_t response_size) {
  return response_size < OutputBudget::small_bytes ? OutputBudget::Need::small_response
                                                   : OutputBudget::Need::large_response;
}

// With the members of both etcd 3.4 and 3.7: clients read one or the other.
std::string stream_error_json(etcdwire::WireError error) {
  json::Writer out;
  out.begin_object().key("error").begin_object();
  out.field("code", error.code).field("grpc_code", error.code);
  out.field("http_code", etcdwire::http_status_of(error.code)).field("message", error.text);
  return out.end_object().end_object().take() + "\n";
}

}  // namespace

http::Response error_response(etcdwire::WireError error, bool is_json) {
  if (!is_json) {
    return http::grpc_refusal(static_cast<http::GrpcStatus>(error.code), error.text);
  }
  json::Writer out;
  out.begin_object().field("error", error.text).field("code", error.code);
  out.field("message", error.text).end_object();
  return http::json_response(etcdwire::http_status_of(error.code), out.take());
}

Call::Call(const etcdwire::Method& method, bool is_json, http::Responder responder,
           std::shared_ptr<EtcdCallCounts> counts, std::shared_ptr<OutputBudget> budget)
    : method_(method),
      is_json_(is_json),
      responder_(std::move(responder)),
      counts_(std::move(counts)),
      budget_(std::move(budget)),
      account_(budget_->account_of(responder_.exchange().connection)) {
  ++counts_->started[static_cast<int>(method_.id)];
}

Call::~Call() {
  count(grpc_cancelled);
  if (list_bytes_ != 0) {
    budget_->remove_list(*account_, list_bytes_);
  }
}

bool SlowCalls::logs(Duration took) {
  if (threshold_ == Duration() || took < threshold_ || lane_.now() < quiet_until_) {
    return false;
  }
  quiet_until_ = lane_.now() + Duration::millis(100);
  return true;
}

void Call::measure(std::shared_ptr<SlowCalls> slow, const ports::Address& client) {
  using enum etcdwire::MethodId;
  const etcdwire::MethodId id = method_.id;
  if (!method_.streams_requests() && id != snapshot && id != lock && id != campaign &&
      id != observe) {
    measured_.began = slow->lane().now();
    measured_.client = client;
    measured_.slow = std::move(slow);
  }
}

void Call::describe(const etcdwire::Message& request, std::size_t size) {
  using enum etcdwire::MethodId;
  measured_.request_bytes = size;
  if (method_.id <= delete_range) {
    measured_.key = request.bytes(1);
    measured_.range_end = method_.id == put ? "" : request.bytes(2);
  } else if (const auto compare = method_.id == txn ? request.message(1) : std::nullopt) {
    measured_.key = compare->bytes(3);
  }
}

void Call::end_measurement(EtcdCallCounts& counts) const {
  ports::Lane& lane = measured_.slow->lane();
  const Duration took = lane.now() - measured_.began;
  counts.durations[static_cast<int>(method_.id)].add(took);
  if (measured_.slow->logs(took)) {
    lane.log().warning(
        "etcd",
        "slow call: {} took {} ms; key={} range_end={} request_bytes={} response_bytes={} "
        "client={} user={}",
        method_.name(), took.millis(), http::printable(measured_.key, logged_key_size_max),
        http::printable(measured_.range_end, logged_key_size_max), measured_.request_bytes,
        measured_.response_bytes, ports::to_string(measured_.client), http::printable(caller.user));
  }
}

// A client that has left is not a failure of the server: alerts count those.
void Call::count(int code) {
  if (const auto counts = std::exchange(counts_, nullptr)) {
    ++counts->handled[{static_cast<int>(method_.id), is_open() ? code : grpc_cancelled}];
    if (measured_.slow != nullptr) {
      end_measurement(*counts);
    }
  }
}

void Call::answer(ByteView message) {
  measured_.response_bytes = message.size();
  count(0);
  http::Response response =
      is_json_ ? http::json_response(200, etcdwire::to_json(method_.response, message))
               : http::grpc_head();
  if (!is_json_) {
    response.body = http::grpc_message(message);
  }
  budget_->add_unsent(*account_, response.body.size());
  responder_.respond(std::move(response));
  ended();
}

void Call::begin_stream() {
  if (stream_ == nullptr) {
    stream_ = responder_.stream(is_json_ ? http::json_response(200, "") : http::grpc_head());
    if (on_end_) {
      stream_->on_closed(on_end_);
    }
  }
}

void Call::send(ByteView message) {
  begin_stream();
  send_piece(is_json_ ? "{\"result\":" + etcdwire::to_json(method_.response, message) + "}\n"
                      : http::grpc_message(message));
}

void Call::send_piece(ByteView piece) {
  measured_.response_bytes += piece.size();
  budget_->add_unsent(*account_, piece.size());
  stream_->write_record(piece);
}

void Call::begin_message(std::uint32_t size) {
  begin_stream();
  Bytes prefix(1, '\0');  // not compressed
  for (int shift = 24; shift >= 0; shift -= 8) {
    prefix += static_cast<char>(size >> shift);
  }
  send_piece(prefix);
}

void Call::finish() {
  count(0);
  begin_stream();
  stream_->end();
  ended();
}

void Call::fail(etcdwire::WireError error) {
  count(error.code);
  if (stream_ == nullptr) {
    responder_.respond(error_response(error, is_json_));
  } else if (is_json_) {
    stream_->write_record(stream_error_json(error));
    stream_->end();
  } else {
    stream_->end(http::grpc_trailers(static_cast<http::GrpcStatus>(error.code), error.text));
  }
  ended();
}

bool Call::keeps_up() const {
  return stream_ == nullptr || stream_->buffered() < stream_high_water_bytes;
}

bool Call::has_room(std::size_t size) {
  if (!keeps_up()) {
    return false;
  }
  // Once one stream waits for a large message, the others of its connection prepare none.
  const auto large = OutputBudget::Need::large_response;
  const auto need =
      account_->waiters[static_cast<std::size_t>(large)].empty() ? need_of(size) : large;
  if (budget_->has_room(*account_, need)) {
    return true;
  }
  if (on_drained_ && !std::exchange(awaits_room_, true)) {
    budget_->wait(*account_, need, [weak = weak_from_this()] {
      if (const CallPtr call = weak.lock(); call != nullptr && call->is_open()) {
        call->awaits_room_ = false;
        call->on_drained_();
      }
    });
  }
  return false;
}

void Call::on_drained(std::function<void()> callback) {
  on_drained_ = std::move(callback);
  stream_->on_drained(on_drained_);
}

bool Call::may_answer(std::size_t size) const {
  return size < tiny_response_bytes || budget_->has_room(*account_, need_of(size));
}

void Call::when_may_answer(std::size_t size, UniqueFunction<void()> callback) {
  may_answer(size) ? callback() : wait(need_of(size), std::move(callback));
}

void Call::when_may_list(std::size_t list_bytes, UniqueFunction<void()> callback) {
  auto begin = [this, list_bytes, callback = std::move(callback)]() mutable {
    count_list(list_bytes);
    callback();
  };
  budget_->has_room(*account_, OutputBudget::Need::list)
      ? begin()
      : wait(OutputBudget::Need::list, std::move(begin));
}

// A call that is cancelled while it waits frees its memory at once.
void Call::wait(OutputBudget::Need need, UniqueFunction<void()> callback) {
  if (!is_open()) {
    return;
  }
  const auto waiting = std::make_shared<UniqueFunction<void()>>(
      [call = shared_from_this(), callback = std::move(callback)]() mutable {
        if (call->is_open()) {
          callback();
        }
      });
  if (!on_end_) {
    responder_.on_closed([weak = std::weak_ptr(waiting)] {
      if (const auto left = weak.lock()) {
        *left = [] {};
      }
    });
  }
  budget_->wait(*account_, need, [waiting] { (*waiting)(); });
}

void Call::count_list(std::size_t bytes) {
  list_bytes_ += bytes;
  budget_->add_list(*account_, bytes);
}

void Call::on_end(std::function<void()> callback) {
  on_end_ = std::move(callback);
  stream_ != nullptr ? stream_->on_closed(on_end_) : responder_.on_closed(on_end_);
}

void Call::ended() {
  if (on_end_) {
    std::exchange(on_end_, nullptr)();
  }
}

}  // namespace synod::coordinator::etcd
