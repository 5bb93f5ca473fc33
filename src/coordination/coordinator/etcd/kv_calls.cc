// Range, Put, DeleteRange, Txn and Compact.
#include "coordination/coordinator/etcd/calls.h"
#include "coordination/keyspace/range_scan.h"
#include "coordination/keyspace/txn.h"

namespace synod::coordinator::etcd {
namespace {

constexpr std::size_t keys_in_a_hold = 1024;
constexpr std::size_t range_piece_size = 256 << 10;
// A response that is made at once holds up the Lane, and takes its size several times over.
constexpr std::size_t whole_response_size_max = 128 << 20;
constexpr std::size_t grpc_message_size_max = INT32_MAX - 1024;

// A large RangeResponse, encoded as its client takes it.
class RangeInPieces final : public OpenCall {
 public:
  RangeInPieces(Context& context, const CallPtr& call, keyspace::OpResult result, std::size_t size)
      : OpenCall(call),
        lane_(context.edge.lane()),
        records_(std::exchange(result.records, {})),
        keys_only_(result.keys_only) {
    const Bytes other_fields = etcdwire::encode_result(context.edge.header(), result);
    call->begin_message(static_cast<std::uint32_t>(other_fields.size() + size));
    call->send_piece(other_fields);
    call->on_drained(scope_.wrap([this] { send_soon(); }));
    send_soon();
  }

  void tick(Instant /*now*/) override { send_soon(); }

 private:
  void send_soon() {
    if (!std::exchange(is_due_, true)) {
      lane_.after(Duration(), scope_.wrap([this] { send(); }));
    }
  }

  void send() {
    is_due_ = false;
    if (!call().is_open() || !call().has_room()) {
      return;
    }
    etcdwire::Writer out;
    for (; next_ < records_.size() && out.size() < range_piece_size; ++next_) {
      etcdwire::write_record(out, 2, *std::exchange(records_[next_], nullptr), keys_only_);
    }
    call().send_piece(out.take());
    next_ == records_.size() ? call().finish() : send_soon();
  }

  ports::Lane& lane_;
  std::vector<keyspace::RecordPtr> records_;
  const bool keys_only_;
  std::size_t next_ = 0;
  bool is_due_ = false;
  ports::Scope scope_;
};

void answer_outcome(const Context& context, Call& call, const keyspace::Outcome& outcome) {
  if (outcome.failure != keyspace::Failure::none) {
    return call.fail(outcome.failure);
  }
  if (etcdwire::records_size(outcome.result) > whole_response_size_max) {
    return call.fail({8,
                      "the request was executed, but its response is too large: read with a "
                      "limit, and delete without prev_kv"});
  }
  call.answer(etcdwire::encode_result(context.edge.header(), outcome.result));
}

void answer_range(Context& context, const CallPtr& call, keyspace::OpResult result) {
  const std::size_t size = etcdwire::records_size(result);
  if (size <= 2 * range_piece_size || size > grpc_message_size_max || call->is_json()) {
    return answer_outcome(context, *call, {.result = std::move(result)});
  }
  context.keep(std::make_unique<RangeInPieces>(context, call, std::move(result), size));
}

void continue_scan(Context& context, const CallPtr& call, keyspace::RangeScan scan) {
  keyspace::Failure failure = keyspace::Failure::none;
  const bool finished = context.edge.read([&](const keyspace::Store& store) {
    failure = store.users().check(call->caller, scan.request().keys, keyspace::Access::read);
    return failure != keyspace::Failure::none || scan.step(store.history(), keys_in_a_hold);
  });
  failure = failure == keyspace::Failure::none ? scan.failure() : failure;
  if (failure != keyspace::Failure::none) {
    call->fail(failure);
  } else if (finished) {
    answer_range(context, call, scan.take());
  } else if (call->is_open()) {
    context.edge.lane().after(
        Duration(), context.scope.wrap([&context, call, scan = std::move(scan)]() mutable {
          continue_scan(context, call, std::move(scan));
        }));
  }
}

void read_here(Context& context, const CallPtr& call, keyspace::Op op) {
  if (auto* range = std::get_if<keyspace::Range>(&op.request)) {
    return continue_scan(context, call, keyspace::RangeScan(std::move(*range)));
  }
  answer_outcome(context, *call, context.edge.read([&](const keyspace::Store& store) {
    return store.read(call->caller, op);
  }));
}

void read_keys(Context& context, const CallPtr& call, keyspace::Op op) {
  // A revision that the client learned from another server is waited for, not called future.
  const auto* range = std::get_if<keyspace::Range>(&op.request);
  const bool is_ahead = range != nullptr && range->revision > context.edge.header().revision;
  if ((keyspace::is_serializable(op) && !is_ahead) ||
      context.edge.planted() == PlantedKeyBug::read_without_barrier) {
    return read_here(context, call, std::move(op));
  }
  context.edge.barrier([&context, call, op = std::move(op)](keyspace::Failure failure) mutable {
    failure != keyspace::Failure::none ? call->fail(failure)
                                       : read_here(context, call, std::move(op));
  });
}

}  // namespace

void serve_kv(Context& context, const CallPtr& call, const etcdwire::Message& request) {
  using etcdwire::MethodId;
  using Kind = keyspace::OpResult::Kind;
  const MethodId method = call->method().id;
  if (method == MethodId::compact) {
    return context.write_and_answer(call,
                                    context.command(*call, keyspace::Compact{request.number(1)}));
  }
  auto op = etcdwire::decode_op(method == MethodId::range ? Kind::range
                                : method == MethodId::put ? Kind::put
                                : method == MethodId::txn ? Kind::txn
                                                          : Kind::remove,
                                request);
  const keyspace::Failure invalid =
      op.ok() ? keyspace::validate(*op, context.options.txn_ops_max) : op.error();
  if (invalid != keyspace::Failure::none) {
    return call->fail(invalid);
  }
  if (!keyspace::writes(*op)) {
    return read_keys(context, call, std::move(op).value());
  }
  context.edge.write(context.command(*call, std::move(op).value()),
                     [&context, call](const keyspace::Outcome& outcome) {
                       answer_outcome(context, *call, outcome);
                     });
}

}  // namespace synod::coordinator::etcd
