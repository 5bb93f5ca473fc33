// What the engine does for the keyspace: it keeps its commands from older releases, ends leases,
// and frees compacted history. None of this runs before the first key command.
#include <algorithm>

#include "coordination/coordinator/engine/engine.h"
#include "coordination/keyspace/store.h"
#include "platform/ports/period.h"

namespace synod::coordinator {
namespace {

constexpr Duration keys_tick_interval = Duration::millis(100);
// Longer between two ticks: the process stood still, and its clients could not renew.
constexpr Duration keys_pause_min = Duration::seconds(1);
constexpr std::size_t expiries_per_tick = 1000;
constexpr std::size_t events_trimmed_per_hold = 128;

// Their writer hears that they were ignored. A NoOp is what every release can read.
void refuse_key_commands(std::vector<Bytes>& commands) {
  for (Bytes& bytes : commands) {
    if (!znode::is_key_command(bytes)) {
      continue;
    }
    if (Result<znode::Command> command = znode::decode_command(bytes); command) {
      command->request = znode::NoOp{};
      bytes = znode::encode_command(*command);
    }
  }
}

}  // namespace

// Once there is a keyspace the way back is closed, and an older member must not stop its clients.
void Engine::admit_key_commands(std::vector<Bytes>& commands) {
  if (shared_.state.keys() == nullptr && !all_know(znode::rules_version_of_keys)) {
    refuse_key_commands(commands);
  }
}

// An older leader would put them into its batches unread.
void Engine::admit_key_commands_for_leader(std::vector<Bytes>& commands) {
  if (shared_.state.keys() != nullptr) {
    return;
  }
  const auto leader = peer_rules_.find(role_.leader);
  if (leader == peer_rules_.end()) {
    std::erase_if(commands, znode::is_key_command);  // their edges send them again
  } else if (leader->second < znode::rules_version_of_keys) {
    refuse_key_commands(commands);
  }
}

void Engine::tick_keys() {
  const Instant now = lane_.now();
  const bool paused = now - std::exchange(keys_ticked_, now).value_or(now) > keys_pause_min;
  lane_.after(ports::until_next(lane_, keys_tick_interval), scope_.wrap([this] { tick_keys(); }));
  const keyspace::Store* keys = shared_.state.keys();
  if (phase_ != Phase::running || keys == nullptr) {
    return;
  }
  // One tick late, so that watches and reads under way finish on what they began with.
  const std::int64_t through = std::exchange(keys_floor_, keys->history().floor());
  if (!keys_trimming_) {
    trim_keys(through);
  }
  if (paused) {
    applier_.extend_leases();
  }
  if (role_.role != paxos::Role::leader || !role_.serving || keys->leases().empty() ||
      applier_.keys_behind()) {
    return;
  }
  std::vector<std::int64_t> due;
  {
    const ports::WriteHold hold(shared_.gate);
    due = shared_.lease_clock.take_due(now, expiries_per_tick);
  }
  for (const keyspace::LeaseId id : due) {
    keyspace::Command expire;
    expire.caller.is_server = true;
    expire.request = keyspace::ExpireLease{id, keys->leases().at(id).stamp};
    znode::Command command;
    command.request = znode::KeyCommand{keyspace::encode(expire)};
    propose_own(std::move(command));
    end_turn_soon();
  }
}

void Engine::trim_keys(std::int64_t through) {
  {
    const ports::WriteHold hold(shared_.gate);
    keys_trimming_ = shared_.state.trim_keys(through, events_trimmed_per_hold);
  }
  if (keys_trimming_) {
    lane_.after(Duration(), scope_.wrap([this, through] { trim_keys(through); }));
  }
}

std::optional<KeyspaceUsage> Engine::keyspace_usage() const {
  const keyspace::Store* keys = shared_.state.keys();
  if (keys == nullptr) {
    return std::nullopt;
  }
  return KeyspaceUsage{keys->history().index().live(), keys->size_bytes(),
                       options_.etcd_quota_bytes, keys->no_space()};
}

}  // namespace synod::coordinator
