// One call of a client, by gRPC or through the JSON gateway. Those who serve it see only protobuf.
//
// It ends with answer(), finish() or fail(), or when its client leaves; after that every method
// does nothing.
//
// Threads  Confined to the edge's Lane.
#pragma once

#include <functional>
#include <memory>

#include "coordination/coordinator/etcd/output_budget.h"
#include "coordination/coordinator/messages/etcd_metrics.h"
#include "coordination/etcdwire/errors.h"
#include "coordination/etcdwire/methods.h"
#include "coordination/etcdwire/protobuf.h"
#include "coordination/keyspace/users.h"
#include "platform/http/server.h"
#include "platform/ports/lane.h"

namespace synod::coordinator::etcd {

// Which calls of one Lane are logged as slow.
class SlowCalls {
 public:
  SlowCalls(ports::Lane& lane, Duration threshold) : lane_(lane), threshold_(threshold) {}
  ports::Lane& lane() const { return lane_; }
  // At most ten times a second.
  bool logs(Duration took);

 private:
  ports::Lane& lane_;
  const Duration threshold_;
  Instant quiet_until_;
};

class Call : public std::enable_shared_from_this<Call> {
 public:
  Call(const etcdwire::Method& method, bool is_json, http::Responder responder,
       std::shared_ptr<EtcdCallCounts> counts, std::shared_ptr<OutputBudget> budget);
  ~Call();
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  const etcdwire::Method& method() const { return method_; }
  bool is_open() const { return stream_ != nullptr ? stream_->is_open() : responder_.is_open(); }

  // From now until its end, unless it streams or waits for a lock.
  void measure(std::shared_ptr<SlowCalls> slow, const ports::Address& client);
  // For the log, if it is slow.
  void describe(const etcdwire::Message& request, std::size_t size);

  // The one response.
  void answer(ByteView message);
  // One of many; the first begins the stream.
  void send(ByteView message);
  // By gRPC only: one message of `size` bytes, which follow in pieces.
  bool is_json() const { return is_json_; }
  void begin_message(std::uint32_t size);
  void send_piece(ByteView piece);
  void begin_stream();
  void finish();
  void fail(keyspace::Failure failure) { fail(etcdwire::error_of(failure)); }
  void fail(etcdwire::WireError error);

  // Whether the client has taken enough of this stream for more to be sent.
  bool keeps_up() const;
  // And the budget allows so many bytes. After false, on_drained() tells when to ask again.
  bool has_room(std::size_t size = SIZE_MAX);
  // Precondition: the stream has begun.
  void on_drained(std::function<void()> callback);

  // Whether the budget allows a response of the size now.
  bool may_answer(std::size_t size) const;
  // These call back when the budget allows it, perhaps at once; never if the client has left.
  void when_may_answer(std::size_t size, UniqueFunction<void()> callback);
  void when_may_list(std::size_t list_bytes, UniqueFunction<void()> callback);
  // The memory from which its response will be made; counted until the call is destroyed.
  void count_list(std::size_t bytes);

  // Called once, however it ends; possibly from within the method that ends it.
  void on_end(std::function<void()> callback);

  // "/shop"; empty: it is no task.
  std::string_view task_namespace() const {
    return std::string_view(task_prefix).substr(0, task_prefix.rfind('/'));
  }

  keyspace::Caller caller;
  Bytes task_prefix;             // of the keys that a task is limited to; empty: it is no task
  std::string certificate;       // the subject of its client's
  bool is_anonymous = false;     // private keys need a grant
  bool requires_leader = false;  // the client would rather fail than wait for one

 private:
  struct Measurement {
    std::shared_ptr<SlowCalls> slow;  // nullptr: it is not measured
    Instant began;
    ports::Address client;
    Bytes key;
    Bytes range_end;
    std::size_t request_bytes = 0;
    std::size_t response_bytes = 0;
  };

  void end_measurement(EtcdCallCounts& counts) const;
  void ended();
  void wait(OutputBudget::Need need, UniqueFunction<void()> callback);
  void count(int code);

  const etcdwire::Method& method_;
  const bool is_json_;
  http::Responder responder_;
  std::unique_ptr<http::ResponseStream> stream_;
  std::function<void()> on_end_;
  std::shared_ptr<EtcdCallCounts> counts_;  // until its end is counted
  const std::shared_ptr<OutputBudget> budget_;
  const std::shared_ptr<OutputBudget::Account> account_;
  std::size_t list_bytes_ = 0;
  std::function<void()> on_drained_;
  Measurement measured_;
  bool awaits_room_ = false;
};
using CallPtr = std::shared_ptr<Call>;

// The response to a call that fails before it has sent anything.
http::Response error_response(etcdwire::WireError error, bool is_json);

}  // namespace synod::coordinator::etcd
