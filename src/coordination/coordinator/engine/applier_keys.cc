// The part of Applier that applies key commands. One that does not end in its first slice continues
// on later turns. Later key commands wait behind it; ZooKeeper's commands, which depend on none of
// them, do not.
#include <algorithm>
#include <utility>

#include "coordination/coordinator/engine/applier.h"
#include "coordination/keyspace/store.h"

namespace synod::coordinator {
namespace {

constexpr std::size_t keys_per_hold = 256;
// Of one turn. The simulator's clock stands still within a turn, hence the count.
constexpr Duration keys_run_max = Duration::micros(500);
constexpr std::size_t key_holds_per_run = 64;
// Behind for longer: renewals of leases have waited in the backlog.
constexpr Duration keys_delay_tolerated = Duration::seconds(1);

std::size_t key_command_size(const znode::Command& command) {
  return sizeof(command) + std::get<znode::KeyCommand>(command.request).bytes.size();
}

}  // namespace

// With its whole TTL from each leader, a lease that is longer than their terms would never expire.
void Applier::extend_leases() {
  constexpr std::int64_t grace_seconds = 300;
  const keyspace::Store* keys = shared_.state.keys();
  if (keys == nullptr) {
    return;
  }
  LeaseClock clock;
  const Instant now = lane_.now();
  for (const auto& [id, lease] : keys->leases()) {
    const std::int64_t left = shared_.lease_clock.seconds_left(id, now);  // 0: unknown, or over
    const std::int64_t wanted = left == 0 ? lease.ttl_seconds : std::max(left + 1, grace_seconds);
    clock.renew(id, std::min(wanted, lease.ttl_seconds), now);
  }
  const ports::WriteHold hold(shared_.gate);
  std::swap(shared_.lease_clock, clock);
}

// Under the gate.
void Applier::apply_key_command(const znode::Command& command) {
  if (keys_behind()) {
    key_backlog_bytes_ += key_command_size(command);
    key_backlog_.emplace_back(command);
    return;
  }
  begin_key_command(command);
  if (!shared_.slices_every_key) {
    resume_key_command(keys_per_hold);
  }
  if (running_key_.has_value()) {
    keys_behind_since_ = lane_.now();
  }
}

// Under the gate.
void Applier::begin_key_command(const znode::Command& command) {
  const keyspace::Store* before = shared_.state.keys();
  const RunningKey& running = running_key_.emplace(
      RunningKey{.command = {command.session, command.generation, command.sequence, {}, {}},
                 .answers = find_expected(command) != expected_.end(),
                 .had_space = before == nullptr || !before->no_space(),
                 .revision = before == nullptr ? 1 : before->history().revision()});
  shared_.state.begin_keys(command, running.answers);
}

// Under the gate.
void Applier::resume_key_command(std::size_t budget) {
  std::optional<keyspace::Outcome> outcome = shared_.state.resume_keys(budget);
  if (!outcome.has_value() || !running_key_.has_value()) {
    return;
  }
  const RunningKey ran = std::move(*running_key_);
  running_key_.reset();
  if (outcome->ttl_seconds != 0) {
    const bool halves = shared_.planted_keys == PlantedKeyBug::lease_expires_early;
    shared_.lease_clock.renew(outcome->lease, outcome->ttl_seconds / (halves ? 2 : 1), lane_.now());
  } else if (outcome->lease != 0) {
    shared_.lease_clock.forget(outcome->lease);
  }
  if (ran.had_space && shared_.state.keys()->no_space()) {
    lane_.log().warning("etcd",
                        "alarm NOSPACE at {} bytes (synod.etcd.quota): puts are rejected; delete "
                        "keys or compact, then run etcdctl alarm disarm (on a secure cluster, "
                        "`synod keys rm` is enough)",
                        shared_.state.keys()->size_bytes());
  }
  const bool has_changed = outcome->result.revision != ran.revision;
  for (EdgeIndex edge = 0; edge < edges_.size() && has_changed; ++edge) {
    if (shared_.inboxes[edge].of_keys && shared_.inboxes[edge].items.empty()) {
      put(edge, KeysChanged{});
    }
  }
  if (const auto expected = find_expected(ran.command);
      ran.answers && expected != expected_.end()) {
    // After a gap another copy may already be on its way, and its outcome is wanted too.
    const bool is_decided = outcome->order != keyspace::Outcome::Order::gap;
    put(expected->second.edge,
        KeysApplied{ran.command.session, ran.command.sequence,
                    std::make_shared<const keyspace::Outcome>(std::move(*outcome))});
    if (is_decided) {
      expected_.erase(expected);
    }
  }
}

void Applier::run_keys() {
  if (!keys_behind()) {
    return;
  }
  const Instant began = lane_.now();
  const bool is_slowed = shared_.slices_every_key;
  for (std::size_t holds = is_slowed ? 1 : key_holds_per_run;
       holds > 0 && keys_behind() && lane_.now() - began <= keys_run_max; --holds) {
    const ports::WriteHold hold(shared_.gate);
    running_key_.has_value() ? resume_key_command(is_slowed ? 1 : keys_per_hold)
                             : take_from_backlog();
  }
  if (!keys_behind() && lane_.now() - keys_behind_since_ > keys_delay_tolerated) {
    extend_leases();
  }
  wake();
}

// Under the gate.
void Applier::take_from_backlog() {
  if (const auto* command = std::get_if<znode::Command>(&key_backlog_.front())) {
    key_backlog_bytes_ -= key_command_size(*command);
    begin_key_command(*command);
  } else {
    const PassedBarrier& barrier = std::get<PassedBarrier>(key_backlog_.front());
    put(barrier.edge, barrier.synced);
  }
  key_backlog_.pop_front();
}

// The state has been replaced. Edges send their writes and barriers again.
void Applier::drop_key_backlog() {
  running_key_.reset();
  key_backlog_.clear();
  key_backlog_bytes_ = 0;
}

}  // namespace synod::coordinator
