// One call of a client, by gRPC or through the JSON gateway. Those who serve it see only protobuf.
//
// It ends with answer(), finish() or fail(), or when its client leaves; after that every method
// does nothing.
//
// Threads  Confined to the edge's Lane.
#pragma once

#include <functional>
#include <memory>

#include "coordination/coordinator/messages/etcd_metrics.h"
#include "coordination/etcdwire/errors.h"
#include "coordination/etcdwire/methods.h"
#include "coordination/keyspace/users.h"
#include "platform/http/server.h"

namespace synod::coordinator::etcd {

class Call {
 public:
  Call(const etcdwire::Method& method, bool is_json, http::Responder responder,
       std::shared_ptr<EtcdCallCounts> counts);
  ~Call();
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  const etcdwire::Method& method() const { return method_; }
  bool is_open() const { return stream_ != nullptr ? stream_->is_open() : responder_.is_open(); }

  // The one response.
  void answer(ByteView message);
  // One of many; the first begins the stream.
  void send(ByteView message);
  // By gRPC only: one message of `size` bytes, which follow in pieces.
  bool is_json() const { return is_json_; }
  void begin_message(std::uint32_t size);
  void send_piece(ByteView piece) { stream_->write_record(piece); }
  void begin_stream();
  void finish();
  void fail(keyspace::Failure failure) { fail(etcdwire::error_of(failure)); }
  void fail(etcdwire::WireError error);

  // Whether the client has taken enough of the stream for more to be sent.
  bool has_room() const;
  // Precondition: the stream has begun.
  void on_drained(std::function<void()> callback) { stream_->on_drained(std::move(callback)); }
  // Called once, however it ends; possibly from within the method that ends it.
  void on_end(std::function<void()> callback);

  keyspace::Caller caller;
  bool requires_leader = false;  // the client would rather fail than wait for one

 private:
  void ended();
  void count(int code);

  const etcdwire::Method& method_;
  const bool is_json_;
  http::Responder responder_;
  std::unique_ptr<http::ResponseStream> stream_;
  std::function<void()> on_end_;
  std::shared_ptr<EtcdCallCounts> counts_;  // until its end is counted
};
using CallPtr = std::shared_ptr<Call>;

// The response to a call that fails before it has sent anything.
http::Response error_response(etcdwire::WireError error, bool is_json);

}  // namespace synod::coordinator::etcd
