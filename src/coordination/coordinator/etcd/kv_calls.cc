// Range, Put, DeleteRange, Txn and Compact.
#include "coordination/coordinator/etcd/calls.h"
#include "coordination/keyspace/txn.h"

namespace synod::coordinator::etcd {
namespace {

// A read of several slices counts at least this, so that only some share the Lane at a time.
constexpr std::size_t long_read_bytes_min = 2 << 20;
// Of a result that may wait for the budget in any case.
constexpr std::size_t short_list_bytes = 2048;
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

std::size_t list_bytes_of(const keyspace::OpResult& result) {
  std::size_t bytes = result.records.size() * sizeof(keyspace::RecordPtr);
  for (const keyspace::OpResult& child : result.children) {
    bytes += list_bytes_of(child);
  }
  return bytes;
}

void answer_outcome(Context& context, const CallPtr& call, keyspace::Outcome outcome) {
  if (outcome.failure != keyspace::Failure::none) {
    return call->fail(outcome.failure);
  }
  const std::size_t size = etcdwire::records_size(outcome.result);
  if (outcome.result.kind == keyspace::OpResult::Kind::range && size > 2 * range_piece_size &&
      size <= grpc_message_size_max && !call->is_json()) {
    context.keep(std::make_unique<RangeInPieces>(context, call, std::move(outcome.result), size));
    return;
  }
  if (size > whole_response_size_max) {
    return call->fail({8,
                       "the request was executed, but its response is too large: read with a "
                       "limit, and delete without prev_kv"});
  }
  call->when_may_answer(size, [&context, call, result = std::move(outcome.result)] {
    call->answer(etcdwire::encode_result(context.edge.header(), result));
  });
}

// Unlike a read, it cannot be repeated when there is room.
void answer_write(Context& context, const CallPtr& call, const keyspace::Outcome& outcome) {
  const std::size_t list_bytes = list_bytes_of(outcome.result);
  if (list_bytes > short_list_bytes && context.output->has_too_many_lists() &&
      !call->may_answer(list_bytes)) {
    return call->fail({8, "the request was executed, but too many large responses are unread"});
  }
  call->count_list(list_bytes);
  answer_outcome(context, call, outcome);
}

// Most reads end in their first slice. The others begin again when the budget has room for them.
void read_here(Context& context, const CallPtr& call, keyspace::Op op) {
  auto reading = std::make_unique<keyspace::Read>(call->caller, std::move(op));
  std::optional<keyspace::Outcome> outcome = context.edge.read(
      [&](const keyspace::Store& store) { return reading->step(store, keys_in_a_hold); });
  if (outcome.has_value()) {
    const std::size_t list_bytes = list_bytes_of(outcome->result);
    if (list_bytes <= short_list_bytes ||
        call->may_answer(etcdwire::records_size(outcome->result))) {
      call->count_list(list_bytes);
      return answer_outcome(context, call, std::move(*outcome));
    }
  }
  reading->restart();
  const std::size_t records =
      context.edge.read([&](const keyspace::Store& store) { return reading->records_max(store); });
  call->when_may_list(std::max(records * sizeof(keyspace::RecordPtr), long_read_bytes_min),
                      [&context, call, reading = std::move(reading)]() mutable {
                        context.read(call, std::move(reading),
                                     [&context, call](keyspace::Outcome found) {
                                       answer_outcome(context, call, std::move(found));
                                     });
                      });
}

void read_keys(Context& context, const CallPtr& call, keyspace::Op op) {
  // A revision that the client learned from another server is waited for, not called future.
  const auto* range = std::get_if<keyspace::Range>(&op.request);
  const bool is_ahead = range != nullptr && range->revision > context.edge.header().revision;
  if ((keyspace::is_serializable(op) && !is_ahead) ||
      context.edge.planted() == PlantedKeyBug::read_without_barrier) {
    return read_here(context, call, std::move(op));
  }
  context.edge.barrier(call->task_namespace(),
                       [&context, call, op = std::move(op)](keyspace::Failure failure) mutable {
                         failure != keyspace::Failure::none
                             ? call->fail(failure)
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
      op ? keyspace::validate(*op, context.options.txn_ops_max) : op.error();
  if (invalid != keyspace::Failure::none) {
    return call->fail(invalid);
  }
  if (!keyspace::writes(*op)) {
    return read_keys(context, call, std::move(op).value());
  }
  context.write(
      *call, context.command(*call, std::move(op).value()),
      [&context, call](const keyspace::Outcome& outcome) { answer_write(context, call, outcome); });
}

}  // namespace synod::coordinator::etcd
