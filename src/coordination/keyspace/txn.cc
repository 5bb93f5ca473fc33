#include "coordination/keyspace/txn.h"

#include <algorithm>
#include <set>

namespace synod::keyspace {
namespace {

Failure validate_fields(const Op& op, std::size_t ops_max) {
  if (const auto* range = std::get_if<Range>(&op.request)) {
    return range->keys.key.empty() ? Failure::key_missing : Failure::none;
  }
  if (const auto* remove = std::get_if<Remove>(&op.request)) {
    return remove->keys.key.empty() ? Failure::key_missing : Failure::none;
  }
  if (const auto* put = std::get_if<Put>(&op.request)) {
    return put->key.empty()                          ? Failure::key_missing
           : put->keeps_value && !put->value.empty() ? Failure::value_provided
           : put->keeps_lease && put->lease != 0     ? Failure::lease_provided
                                                     : Failure::none;
  }
  const Txn& txn = std::get<Txn>(op.request);
  const std::size_t used = std::max({txn.compares.size(), txn.success.size(), txn.failure.size()});
  if (used > ops_max) {
    return Failure::too_many_ops;
  }
  for (const Compare& compare : txn.compares) {
    if (compare.keys.key.empty()) {
      return Failure::key_missing;
    }
  }
  for (const std::vector<Op>* branch : {&txn.success, &txn.failure}) {
    for (const Op& child : *branch) {
      const Failure failure = validate_fields(child, ops_max - used);
      if (failure != Failure::none) {
        return failure;
      }
    }
  }
  return Failure::none;
}

// The limit of each list alone would allow tens of thousands in a few levels.
constexpr std::size_t tree_ops_factor = 4;

std::size_t count_ops(const Op& op) {
  std::size_t count = 0;
  if (const auto* txn = std::get_if<Txn>(&op.request)) {
    count = txn->compares.size();
    for (const std::vector<Op>* branch : {&txn->success, &txn->failure}) {
      for (const Op& child : *branch) {
        count += 1 + count_ops(child);
      }
    }
  }
  return count;
}

// What an operation may write.
struct Footprint {
  std::set<ByteView> puts;
  std::vector<const KeyRange*> removes;

  bool puts_into(const KeyRange& keys) const {
    const auto first = puts.lower_bound(keys.key);
    return first != puts.end() && keys.reaches(*first);
  }
  bool collides(const Footprint& other) const {
    return std::ranges::any_of(other.puts, [&](ByteView key) { return puts.contains(key); }) ||
           std::ranges::any_of(other.removes, [&](auto* keys) { return puts_into(*keys); }) ||
           (!other.puts.empty() &&
            std::ranges::any_of(removes, [&](auto* keys) { return other.puts_into(*keys); }));
  }
  void merge(Footprint& other) {
    puts.merge(other.puts);
    removes.append_range(other.removes);
  }
};

// False: one branch writes a key twice.
bool collect_writes(const Op& op, Footprint& all) {
  if (const auto* put = std::get_if<Put>(&op.request)) {
    all.puts.insert(put->key);
  } else if (const auto* remove = std::get_if<Remove>(&op.request)) {
    all.removes.push_back(&remove->keys);
  } else if (const auto* txn = std::get_if<Txn>(&op.request)) {
    for (const std::vector<Op>* branch : {&txn->success, &txn->failure}) {
      Footprint of_branch;
      for (const Op& child : *branch) {
        Footprint of_child;
        if (!collect_writes(child, of_child) || of_branch.collides(of_child)) {
          return false;
        }
        of_branch.merge(of_child);
      }
      all.merge(of_branch);
    }
  }
  return true;
}

}  // namespace

Failure validate(const Op& op, std::size_t ops_max) {
  const Failure failure = validate_fields(op, ops_max);
  if (failure != Failure::none || !std::holds_alternative<Txn>(op.request)) {
    return failure;
  }
  if (count_ops(op) / tree_ops_factor > ops_max) {
    return Failure::too_many_ops;
  }
  Footprint all;
  return collect_writes(op, all) ? Failure::none : Failure::duplicate_key;
}

bool writes(const Op& op) {
  const auto* txn = std::get_if<Txn>(&op.request);
  return txn == nullptr ? !std::holds_alternative<Range>(op.request)
                        : std::ranges::any_of(txn->success, writes) ||
                              std::ranges::any_of(txn->failure, writes);
}

bool is_serializable(const Op& op) {
  if (const auto* txn = std::get_if<Txn>(&op.request)) {
    return !(txn->success.empty() && txn->failure.empty()) &&
           std::ranges::all_of(txn->success, is_serializable) &&
           std::ranges::all_of(txn->failure, is_serializable);
  }
  const auto* range = std::get_if<Range>(&op.request);
  return range != nullptr && range->serializable;
}

}  // namespace synod::keyspace
