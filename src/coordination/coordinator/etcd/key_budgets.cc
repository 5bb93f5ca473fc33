#include "coordination/coordinator/etcd/key_budgets.h"

#include <algorithm>

namespace synod::coordinator::etcd {
namespace {

constexpr std::uint64_t quota_bytes_per_count = 2048;
constexpr std::uint64_t namespace_count_min = 4096;
constexpr std::uint64_t namespace_count_max = 250'000;  // a quarter of an edge's watches
constexpr std::size_t leases_checked_per_grant = 16;

using KeyGrowth = std::map<std::string_view, std::uint64_t>;

// Both branches of a transaction count: which one runs is decided in the log.
// NOLINTNEXTLINE(misc-no-recursion): decoding limits the depth
void add_growth(const keyspace::Op& op, const keyspace::History& history, KeyGrowth& growth) {
  if (const auto* put = std::get_if<keyspace::Put>(&op.request)) {
    const keyspace::RecordPtr old = history.newest(put->key);
    growth[keyspace::namespace_of_key(put->key)] +=
        old == nullptr ? put->key.size() + put->value.size() + keyspace::record_cost_bytes
                       : put->value.size() - std::min(put->value.size(), old->value.size());
  } else if (const auto* txn = std::get_if<keyspace::Txn>(&op.request)) {
    for (const auto* branch : {&txn->success, &txn->failure}) {
      for (const keyspace::Op& part : *branch) {
        add_growth(part, history, growth);
      }
    }
  }
}

}  // namespace

std::optional<keyspace::Command> relief_for(const keyspace::Store& store,
                                            std::uint64_t quota_bytes) {
  const keyspace::Caller server{.user = {}, .is_server = true};
  const keyspace::History& history = store.history();
  const std::uint64_t old = history.old_bytes();
  const std::uint64_t live = store.size_bytes() - old;
  // Well below the quota, so that the alarm does not come and go with each put.
  const std::uint64_t goal = store.no_space() ? quota_bytes - quota_bytes / 10 : quota_bytes;
  if (quota_bytes == 0 || (store.no_space() && live + old <= goal)) {
    return store.no_space() ? std::optional(keyspace::Command{server, 0, keyspace::SetAlarm{false}})
                            : std::nullopt;
  }
  // The last quarter of the room takes the writes that are under way. Watches that lag need the
  // half that is kept.
  const std::uint64_t room = goal - std::min(goal, live);
  const keyspace::Revision through = old > room / 4 * 3 ? history.revision_keeping(room / 2) : 0;
  return through > history.compacted()
             ? std::optional(keyspace::Command{server, 0, keyspace::Compact{through}})
             : std::nullopt;
}

std::optional<KeyBudgets::Holds> KeyBudgets::admit(std::string_view task,
                                                   const keyspace::Command& command,
                                                   const keyspace::Store& store) {
  if (const auto* grant = std::get_if<keyspace::GrantLease>(&command.request)) {
    return admit_lease(task, grant->id, store);
  }
  KeyGrowth growth;
  if (const auto* op = std::get_if<keyspace::Op>(&command.request)) {
    add_growth(*op, store.history(), growth);
  }
  Holds holds;
  for (const auto& [name, bytes] : growth) {
    if (const auto limit = quotas_.key_bytes_max(name, !task.empty()); limit && bytes != 0) {
      if (store.history().live_bytes_of(name) + growth_.of(name) + bytes > *limit) {
        return std::nullopt;
      }
      holds.push_back(growth_.add(name, bytes));
    }
  }
  return holds;
}

std::uint64_t KeyBudgets::count_max(std::string_view task) const {
  const auto limit = task.empty() ? std::nullopt : quotas_.key_bytes_max(task, true);
  return limit
             ? std::clamp(*limit / quota_bytes_per_count, namespace_count_min, namespace_count_max)
             : UINT64_MAX;
}

std::optional<KeyBudgets::Holds> KeyBudgets::admit_lease(std::string_view task,
                                                         keyspace::LeaseId id,
                                                         const keyspace::Store& store) {
  const std::uint64_t most = count_max(task);
  if (most == UINT64_MAX) {
    return Holds();
  }
  std::deque<Granted>& granted = leases_[std::string(task)];
  for (std::size_t left = std::min(granted.size(), leases_checked_per_grant); left > 0; --left) {
    Granted first = std::move(granted.front());
    granted.pop_front();
    if (!first.undecided.expired() || store.leases().contains(first.id)) {
      granted.push_back(std::move(first));
    }
  }
  if (store.leases().contains(id)) {
    return Holds();  // it fails in the log
  }
  if (granted.size() >= most) {
    return std::nullopt;
  }
  const Holdings::Hold undecided = std::make_shared<const bool>();
  granted.push_back({id, undecided});
  return Holds{undecided};
}

}  // namespace synod::coordinator::etcd
