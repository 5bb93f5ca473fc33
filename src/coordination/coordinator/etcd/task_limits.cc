#include "coordination/coordinator/etcd/task_limits.h"

#include <algorithm>
#include <functional>
#include <variant>

namespace synod::coordinator::etcd {
namespace {

class KeyCheck {
 public:
  using Allows = std::function<bool(const keyspace::KeyRange&)>;
  KeyCheck(Allows allows, const keyspace::Store& store)
      : allows_(std::move(allows)), store_(store) {}

  bool key(const Bytes& name) const { return allows_({name, ""}); }
  // Of a lock or an election.
  bool name(const Bytes& text) const { return allows_(keyspace::KeyRange::prefix(text + "/")); }
  // Revoking it would delete its keys, and its TTL lists them. They are sorted.
  bool lease(keyspace::LeaseId id) const {
    const auto found = store_.leases().find(id);
    return found == store_.leases().end() || found->second.keys.empty() ||
           allows_({*found->second.keys.begin(), *found->second.keys.rbegin() + '\0'}) ||
           std::ranges::all_of(found->second.keys, [this](const Bytes& one) { return key(one); });
  }
  // One that cannot be decoded is rejected as malformed later.
  bool request(keyspace::OpResult::Kind kind, const etcdwire::Message& message) const {
    const auto op = etcdwire::decode_op(kind, message);
    return !op || (*this)(*op);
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
    return allows_(one.keys);
  }

 private:
  Allows allows_;
  const keyspace::Store& store_;
};

bool keys_pass(const KeyCheck& check, etcdwire::MethodId method, const etcdwire::Message& request) {
  using enum etcdwire::MethodId;
  using Kind = keyspace::OpResult::Kind;
  switch (method) {
    case range: return check.request(Kind::range, request);
    case put: return check.request(Kind::put, request);
    case delete_range: return check.request(Kind::remove, request);
    case txn: return check.request(Kind::txn, request);
    case lease_revoke:
    case lease_keep_alive:
    case lease_time_to_live: return check.lease(request.number(1));
    case lock:
    case campaign: return check.name(request.bytes(1)) && check.lease(request.number(2));
    case leader:
    case observe: return check.name(request.bytes(1));
    case unlock: return check.key(request.bytes(1));
    case proclaim:
    case resign: {
      const auto key = request.message(1);
      return !key || (check.key(key->bytes(2)) && check.lease(key->number(4)));
    }
    default: return true;
  }
}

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
  return std::ranges::contains(allowed, method->id);
}

bool task_may_request(const Bytes& prefix, etcdwire::MethodId method,
                      const etcdwire::Message& request, const keyspace::Store& store) {
  if (method == etcdwire::MethodId::alarm) {
    return request.number(1) == 0;  // only lists them
  }
  return keys_pass(
      {[&prefix](const keyspace::KeyRange& keys) { return lies_within(keys, prefix); }, store},
      method, request);
}

std::set<std::string> private_places_of(const NamespaceQuotas& quotas, etcdwire::MethodId method,
                                        const etcdwire::Message& request,
                                        const keyspace::Store& store) {
  using enum etcdwire::MethodId;
  std::set<std::string> places;
  const auto add = [&quotas, &places](const keyspace::KeyRange& keys) {
    if (!quotas.reaches_private_keys(keys)) {
      return true;
    }
    const std::string top = keys.key.substr(0, keys.key.find('/', 1));
    const bool is_within = quotas.has_private_keys(top) && lies_within(keys, top + "/");
    if (is_within) {
      places.insert(top);
    }
    return is_within;
  };
  bool is_complete = false;
  // Whoever manages users can become root.
  if (method == snapshot ||
      (method >= auth_enable && method < lock && method != auth_status && method != authenticate)) {
    is_complete = add(keyspace::KeyRange::prefix(""));
  } else if (method == watch) {
    const auto create = request.message(1);
    is_complete = !create || add(etcdwire::decode_watch_create(*create).keys);
  } else {
    is_complete = keys_pass({add, store}, method, request);
  }
  return is_complete ? places : std::set<std::string>{"/"};
}

Bytes members_for_task(const etcdwire::Header& header) {
  etcdwire::Writer member;
  member.varint(1, header.member)
      .bytes(2, "local")
      .bytes(4, "http://local.coordinators.synod:2379");
  return etcdwire::respond(header).sized(2, member.take()).take();
}

}  // namespace synod::coordinator::etcd
