#include "coordination/coordinator/etcd/task_limits.h"

#include <algorithm>
#include <variant>

namespace synod::coordinator::etcd {
namespace {

class PrefixCheck {
 public:
  PrefixCheck(const Bytes& prefix, const keyspace::Store& store) : prefix_(prefix), store_(store) {}

  bool key(const Bytes& name) const { return name.starts_with(prefix_); }
  // Revoking it would delete its keys, and its TTL lists them. They are sorted.
  bool lease(keyspace::LeaseId id) const {
    const auto found = store_.leases().find(id);
    return found == store_.leases().end() || found->second.keys.empty() ||
           (key(*found->second.keys.begin()) && key(*found->second.keys.rbegin()));
  }
  // One that cannot be decoded is rejected as malformed later.
  bool request(keyspace::OpResult::Kind kind, const etcdwire::Message& message) const {
    const auto op = etcdwire::decode_op(kind, message);
    return !op.ok() || (*this)(*op);
  }

  // NOLINTBEGIN(misc-no-recursion): decoding limits the depth
  bool operator()(const keyspace::Op& op) const { return std::visit(*this, op.request); }
  bool operator()(const keyspace::Txn& txn) const {
    return std::ranges::all_of(txn.compares, *this) && std::ranges::all_of(txn.success, *this) &&
           std::ranges::all_of(txn.failure, *this);
  }
  // NOLINTEND(misc-no-recursion)
  bool operator()(const keyspace::Put& put) const { return key(put.key) && lease(put.lease); }
  template <typename WithRange>
  bool operator()(const WithRange& one) const {
    return lies_within(one.keys, prefix_);
  }

 private:
  const Bytes& prefix_;
  const keyspace::Store& store_;
};

}  // namespace

bool lies_within(const keyspace::KeyRange& keys, const Bytes& prefix) {
  return prefix.empty() ||
         (keys.key.starts_with(prefix) &&
          (keys.is_single() ||
           (!keys.is_open() && keys.end <= keyspace::KeyRange::prefix(prefix).end)));
}

bool task_may_call(const etcdwire::Method* method, std::string_view path) {
  using enum etcdwire::MethodId;
  if (method == nullptr) {
    return path == "/version" || path == "/health";
  }
  constexpr etcdwire::MethodId allowed[] = {range,
                                            put,
                                            delete_range,
                                            txn,
                                            watch,
                                            lease_grant,
                                            lease_revoke,
                                            lease_keep_alive,
                                            lease_time_to_live,
                                            member_list,
                                            status,
                                            alarm,
                                            health,
                                            auth_status,
                                            authenticate,
                                            lock,
                                            unlock,
                                            campaign,
                                            proclaim,
                                            leader,
                                            observe,
                                            resign};
  return std::ranges::count(allowed, method->id) != 0;
}

bool task_may_request(const Bytes& prefix, etcdwire::MethodId method,
                      const etcdwire::Message& request, const keyspace::Store& store) {
  using enum etcdwire::MethodId;
  using Kind = keyspace::OpResult::Kind;
  const PrefixCheck check(prefix, store);
  switch (method) {
    case range: return check.request(Kind::range, request);
    case put: return check.request(Kind::put, request);
    case delete_range: return check.request(Kind::remove, request);
    case txn: return check.request(Kind::txn, request);
    case lease_revoke:
    case lease_keep_alive:
    case lease_time_to_live: return check.lease(request.number(1));
    case alarm: return request.number(1) == 0;  // only lists them
    case lock:
    case campaign: return check.key(request.bytes(1) + "/") && check.lease(request.number(2));
    case leader:
    case observe: return check.key(request.bytes(1) + "/");
    case unlock: return check.key(request.bytes(1));
    case proclaim:
    case resign: {
      const auto key = request.message(1);
      return !key || (check.key(key->bytes(2)) && check.lease(key->number(4)));
    }
    default: return true;
  }
}

Bytes members_for_task(const etcdwire::Header& header) {
  etcdwire::Writer member;
  member.varint(1, header.member)
      .bytes(2, "local")
      .bytes(4, "http://local.coordinators.synod:2379");
  return etcdwire::respond(header).sized(2, member.take()).take();
}

}  // namespace synod::coordinator::etcd
