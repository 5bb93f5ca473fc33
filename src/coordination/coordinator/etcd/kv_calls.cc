// Range, Put, DeleteRange, Txn and Compact.
#include "coordination/coordinator/etcd/calls.h"
#include "coordination/keyspace/range_scan.h"
#include "coordination/keyspace/txn.h"

namespace synod::coordinator::etcd {
namespace {

constexpr std::size_t keys_in_a_hold = 1024;

void answer_outcome(const Context& context, Call& call, const keyspace::Outcome& outcome) {
  outcome.failure != keyspace::Failure::none
      ? call.fail(outcome.failure)
      : call.answer(etcdwire::encode_result(context.edge.header(), outcome.result));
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
    call->answer(etcdwire::encode_result(context.edge.header(), scan.take()));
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
