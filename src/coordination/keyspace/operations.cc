// The part of Store that reads and writes keys. Whatever can fail is found by prepare(), so that a
// transaction happens whole or not at all.
#include "coordination/keyspace/range_scan.h"
#include "coordination/keyspace/store.h"
#include "coordination/keyspace/txn.h"

namespace synod::keyspace {

// A transaction delays all later writes on every replica: it may read each key once, and a million
// more.
bool Store::can_read(const KeyRange& keys, Plan& plan) const {
  constexpr std::int64_t extra_keys_read_max = 1'000'000;
  plan.keys_read += keys.is_single() ? 1 : history_.index().count_live(keys);
  return plan.keys_read <= history_.index().live() + extra_keys_read_max;
}

// The compares of nested transactions see the state before the whole, as in etcd.
Failure Store::prepare(const Caller& caller, const Op& op, Plan& plan) const {
  if (const auto* range = std::get_if<Range>(&op.request)) {
    return can_read(range->keys, plan) ? history_.check_readable(range->revision)
                                       : Failure::too_many_ops;
  }
  if (const auto* request = std::get_if<Put>(&op.request)) {
    plan.growth_bytes += request->key.size() + request->value.size() + record_cost_bytes;
    if (request->keeps_value || request->keeps_lease) {
      const RecordPtr old = history_.newest(request->key);
      if (old == nullptr) {
        return Failure::key_not_found;
      }
      plan.growth_bytes += request->keeps_value ? old->value.size() : 0;
    }
    if (request->lease != 0 && !leases_.contains(request->lease)) {
      return Failure::lease_not_found;
    }
    return check_lease_keys(caller, request->lease, Access::write);
  }
  if (const auto* txn = std::get_if<Txn>(&op.request)) {
    for (const Compare& compare : txn->compares) {
      if (!can_read(compare.keys, plan)) {
        return Failure::too_many_ops;
      }
    }
    const bool succeeded = holds(history_, *txn);
    plan.branches.push_back(succeeded);
    for (const Op& child : succeeded ? txn->success : txn->failure) {
      if (const Failure failure = prepare(caller, child, plan); failure != Failure::none) {
        return failure;
      }
    }
  }
  return Failure::none;
}

Outcome Store::read(const Caller& caller, const Op& op) const {
  Outcome outcome;
  Plan plan;
  outcome.failure = users_.check(caller, op);
  if (outcome.failure == Failure::none) {
    outcome.failure = prepare(caller, op, plan);
  }
  if (outcome.failure == Failure::none) {
    outcome.result = run_read(op, plan);
  }
  return outcome;
}

OpResult Store::run_read(const Op& op, Plan& plan) const {
  if (const auto* range = std::get_if<Range>(&op.request)) {
    RangeScan scan(*range);
    scan.step(history_, SIZE_MAX);
    return scan.take();
  }
  const Txn& txn = std::get<Txn>(op.request);
  OpResult result;
  result.kind = OpResult::Kind::txn;
  result.revision = history_.revision();
  result.succeeded = plan.branches[plan.taken++];
  for (const Op& child : result.succeeded ? txn.success : txn.failure) {
    result.children.push_back(run_read(child, plan));
  }
  return result;
}

OpResult Store::put(Put& request, Revision revision) {
  const RecordPtr old = history_.newest(request.key);
  Record record{.key = std::move(request.key),
                .value = request.keeps_value ? Bytes(old->value) : std::move(request.value),
                .created = old == nullptr ? revision : old->created,
                .modified = revision,
                .version = old == nullptr ? 1 : old->version + 1,
                .lease = request.keeps_lease ? old->lease : request.lease};
  store(std::move(record));
  OpResult result;
  result.kind = OpResult::Kind::put;
  if (request.wants_previous && old != nullptr) {
    result.records.push_back(old);
  }
  return result;
}

// Moves the key from the lease of its previous version to that of the new one.
Event Store::store(Record record) {
  Event event = history_.add(std::move(record));
  const LeaseId from = event.previous == nullptr ? 0 : event.previous->lease;
  if (from != event.record->lease) {
    if (const auto old = leases_.find(from); old != leases_.end()) {
      old->second.keys.erase(event.record->key);
    }
    if (const auto next = leases_.find(event.record->lease); next != leases_.end()) {
      next->second.keys.insert(event.record->key);
    }
  }
  return event;
}

}  // namespace synod::keyspace
