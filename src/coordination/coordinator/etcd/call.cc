#include "coordination/coordinator/etcd/call.h"

#include "coordination/etcdwire/gateway.h"
#include "platform/http/grpc.h"
#include "platform/json/writer.h"

#include <utility>

namespace synod::coordinator::etcd {
namespace {

constexpr std::size_t stream_high_water_bytes = 1 << 20;
constexpr int grpc_cancelled = 1;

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
           std::shared_ptr<EtcdCallCounts> counts)
    : method_(method),
      is_json_(is_json),
      responder_(std::move(responder)),
      counts_(std::move(counts)) {
  ++counts_->started[static_cast<int>(method_.id)];
}

Call::~Call() { count(grpc_cancelled); }

// A client that has left is not a failure of the server: alerts count those.
void Call::count(int code) {
  if (const auto counts = std::exchange(counts_, nullptr)) {
    ++counts->handled[{static_cast<int>(method_.id), is_open() ? code : grpc_cancelled}];
  }
}

void Call::answer(ByteView message) {
  count(0);
  http::Response response =
      is_json_ ? http::json_response(200, etcdwire::to_json(method_.response, message))
               : http::grpc_head();
  if (!is_json_) {
    response.body = http::grpc_message(message);
  }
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
  stream_->write_record(is_json_
                            ? "{\"result\":" + etcdwire::to_json(method_.response, message) + "}\n"
                            : http::grpc_message(message));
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

bool Call::has_room() const {
  return stream_ == nullptr || stream_->buffered() < stream_high_water_bytes;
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
