// What the engine does for sessions: batches, forwarding, expiry.
#include <algorithm>
#include <utility>

#include "coordination/coordinator/config/reconfig.h"
#include "coordination/coordinator/engine/engine.h"
#include "platform/base/limits.h"
#include "platform/ports/period.h"

namespace synod::coordinator {
namespace {

// After a refusal the edges send again a little later, not at the speed of the wire.
constexpr Duration renewal_delay = Duration::millis(50);
// An expectation survives this many renewals: its edge has submitted again by then, or is gone.
constexpr std::uint64_t paths_remembered = 3;
constexpr std::size_t forward_size_bytes_max = 1 << 20;

bool is_large(const Bytes& command) {
  return command.size() > limits::older_command_size_bytes_max;
}

bool has_key_command(const std::vector<Bytes>& commands) {
  return std::any_of(commands.begin(), commands.end(),
                     [](const Bytes& command) { return znode::is_key_command(command); });
}

// etcd's member list is read from this text. After a recovery the flags name servers that are no
// members.
std::string founders_text(const paxos::Membership& founders) {
  std::vector<paxos::Member> known = founders.members();
  std::erase_if(known, [](const paxos::Member& member) { return member.address.empty(); });
  return members_text(paxos::Membership(std::move(known))) + "version=0";
}

}  // namespace

// ---- edges

void Engine::take(Submit&& m) {
  applier_.expect(m, path_);
  if (role_.role == paxos::Role::leader) {
    sessions_.touch(m.session);
  }
  if (role_.leader != NodeId()) {
    enqueue(std::move(m.command));
  }
}

void Engine::take(SyncRequest&& m) { barriers_.ask(m); }

void Engine::take(Touch&& m) {
  for (const auto& [node, endpoint] : peers_) {
    if ((node == role_.leader || sessions_.is_unsettled(lane_.now())) && links_ != nullptr &&
        options_.planted != PlantedBug::touches_lost) {
      links_->send(node, peer::Touched{m.sessions});
    }
  }
  hear_own(options_.self, peer::Touched{std::move(m.sessions)});
}

void Engine::enqueue(Bytes command) {
  if (!queue_.has_room(command.size())) {
    renew_path_later();
    return;
  }
  queue_.push(lane_.now(), std::move(command));
}

// ---- peers

void Engine::hear(NodeId from, peer::PeerMessage message) {
  if (phase_ != Phase::running && phase_ != Phase::repairing) {
    return;
  }
  const bool runs = phase_ == Phase::running;
  if (auto* introduction = std::get_if<peer::Introduction>(&message)) {
    hear_own(from, std::move(*introduction));
  } else if (auto* ask_repair = std::get_if<peer::RepairAsk>(&message)) {
    if (ask_repair->snapshot) {
      transfers_.send(paxos::SendSnapshot{from, paxos::Ballot{}});
    } else {
      repair_.hear(from, *ask_repair);
    }
  } else if (auto* give = std::get_if<peer::RepairGive>(&message)) {
    repair_.hear(*give);
  } else if (auto* begin = std::get_if<peer::SnapshotBegin>(&message)) {
    transfers_.on(from, *begin, runs ? core_->promised() : paxos::Ballot{});
  } else if (auto* part = std::get_if<peer::SnapshotPart>(&message)) {
    transfers_.on(from, *part);
  } else if (auto* end = std::get_if<peer::SnapshotEnd>(&message)) {
    transfers_.on(from, *end);
  } else if (auto* taken = std::get_if<peer::SnapshotTaken>(&message)) {
    transfers_.on(from, *taken);
  } else if (auto* go_on = std::get_if<peer::SnapshotFrom>(&message)) {
    transfers_.on(from, *go_on);
  } else if (!runs) {
    return;  // the others belong to a core
  } else if (auto* m = std::get_if<paxos::Message>(&message)) {
    step(paxos::Received{lane_.now(), from, std::move(*m)});
  } else if (auto* forward = std::get_if<peer::Forward>(&message)) {
    hear_own(from, std::move(*forward));
  } else if (auto* change = std::get_if<peer::ChangeAsk>(&message)) {
    hear_own(from, std::move(*change));
  } else if (auto* dropped = std::get_if<peer::ForwardDropped>(&message)) {
    hear_own(from, std::move(*dropped));
  } else if (auto* ask = std::get_if<peer::SyncAsk>(&message)) {
    hear_own(from, std::move(*ask));
  } else if (auto* answer = std::get_if<peer::SyncAnswer>(&message)) {
    hear_own(from, std::move(*answer));
  } else if (auto* touched = std::get_if<peer::Touched>(&message)) {
    hear_own(from, std::move(*touched));
  } else if (auto* digests = std::get_if<peer::DigestsSaid>(&message)) {
    hear_own(from, *digests);
  }
}

void Engine::hear_own(NodeId from, peer::Forward&& m) {
  std::size_t size_bytes = 0;
  for (const Bytes& command : m.commands) {
    size_bytes += command.size();
  }
  if (role_.role != paxos::Role::leader || !queue_.has_room(size_bytes)) {
    links_->send(from, peer::ForwardDropped{});
    return;
  }
  // After an early commit, plain reads elsewhere miss the write. etcd's reads are linearizable.
  if (options_.early_commit || shared_.state.sessions().empty()) {
    queue_.note_origin(from);
  }
  for (Bytes& command : m.commands) {
    // Now, not once it is applied: a write that a slow link held back may be all that keeps its
    // session, and the next look at the clock may come before that.
    sessions_.touch(znode::session_of(command));
    enqueue(std::move(command));
  }
}

void Engine::hear_own(NodeId from, peer::ForwardDropped&&) {
  if (from == role_.leader) {
    renew_path_later();
  }
}

void Engine::hear_own(NodeId from, peer::SyncAsk&& m) {
  if (role_.role != paxos::Role::leader) {
    links_->send(from, peer::SyncAnswer{m.ticket, false, Slot()});
    return;
  }
  barriers_.ask(from, m);
}

void Engine::hear_own(NodeId, peer::SyncAnswer&& m) { barriers_.hear(m); }

void Engine::hear_own(NodeId, peer::Touched&& m) {
  for (SessionId session : m.sessions) {
    role_.role == paxos::Role::leader ? sessions_.touch(session) : sessions_.touch_known(session);
  }
}

// ---- proposing and forwarding

znode::BatchHeader Engine::batch_header(RulesVersion rules) const {
  znode::BatchHeader header;
  header.time = lane_.wall();
  header.rules = rules;
  header.switches = shared_.switches;
  header.switches.enforce_quota = shared_.enforces_quota();
  // Before all know it there is no such scheme.
  header.switches.scheme_synod &= rules >= znode::rules_version_of_synod_ids;
  return header;
}

RulesVersion Engine::rules_for(const std::vector<Bytes>& commands) const {
  if (has_key_command(commands)) {
    return znode::rules_version_of_keys;
  }
  if (shared_.switches.scheme_synod && all_know(znode::rules_version_of_synod_ids)) {
    return znode::rules_version_of_synod_ids;
  }
  const bool quotas = shared_.enforces_quota() ||
                      std::any_of(commands.begin(), commands.end(), znode::concerns_quotas);
  const bool large = std::any_of(commands.begin(), commands.end(), is_large);
  // While a server of an older release is among the members its rules are everybody's.
  const RulesVersion wanted = znode::rules_version_of_quotas;
  return (quotas || large) && all_know(wanted) ? wanted : znode::rules_version_of_writes;
}

bool Engine::all_know(RulesVersion rules) const {
  return options_.release.rules >= rules && core_->all_know(rules);
}

void Engine::refuse_too_large(std::vector<Bytes>& commands, RulesVersion known) {
  for (Bytes& bytes : commands) {
    if (!is_large(bytes) || known >= znode::rules_version_of_quotas) {
      continue;
    }
    Result<znode::Command> command = znode::decode_command(bytes);
    if (command && znode::is_sequenced(command->request)) {
      lane_.log().warning("engine",
                          "a request of {} bytes is rejected: a server runs a release that cannot "
                          "store it; upgrade it first",
                          bytes.size());
      command->request = znode::FailWrite{zkwire::Code::marshalling_error};
      bytes = znode::encode_command(*command);
    }
  }
}

void Engine::propose_gathered() {
  while (!queue_.empty() && core_->can_propose() && queue_.may_propose()) {
    std::vector<Bytes> commands = queue_.take_batch();
    if (commands.empty()) {
      if (!judge_reconfig()) {
        return;
      }
      continue;
    }
    if (has_key_command(commands)) {
      admit_key_commands(commands);
    }
    const bool new_ones = all_know(znode::rules_version_of_quotas);
    refuse_too_large(commands, new_ones ? znode::rules_version_of_quotas : RulesVersion());
    const Instant began = lane_.now();
    stages_.queue.add(queue_.waited(began));
    ++proposals_;
    Bytes value = znode::encode_batch(batch_header(rules_for(commands)), commands);
    const std::size_t size_bytes = value.size();
    step(paxos::Propose{lane_.now(), paxos::make_entry(paxos::EntryKind::batch, std::move(value)),
                        queue_.take_origins()});
    queue_.proposed(began, core_->last(), persisted_, size_bytes);
    stages_.propose.add(lane_.now() - began);
  }
}

void Engine::forward_gathered() {
  if (role_.leader == NodeId() || links_ == nullptr) {
    queue_.clear();
    return;
  }
  while (!queue_.empty()) {
    peer::Forward forward;
    forward.commands = queue_.take(SIZE_MAX, forward_size_bytes_max);
    if (forward.commands.empty()) {
      if (links_->up(role_.leader)) {
        links_->send(role_.leader, peer::ChangeAsk{queue_.take_reconfig()});
      } else {
        fail_reconfig(zkwire::Code::new_config_no_quorum, "the leader is not connected yet");
      }
      continue;
    }
    if (options_.planted == PlantedBug::reorder_forwarded) {
      std::reverse(forward.commands.begin(), forward.commands.end());
    }
    if (has_key_command(forward.commands)) {
      admit_key_commands_for_leader(forward.commands);
    }
    const auto leader = peer_rules_.find(role_.leader);
    refuse_too_large(forward.commands,
                     leader == peer_rules_.end() ? RulesVersion() : leader->second);
    // If the connection is away they are lost, and the edges send them again when it is back.
    links_->send(role_.leader, std::move(forward));
  }
}

void Engine::propose_own(znode::Command command) { enqueue(znode::encode_command(command)); }

void Engine::renew_path() {
  ++path_;
  if (path_ > paths_remembered) {
    applier_.forget_before(path_ - paths_remembered);
  }
  applier_.tell_all(PathRenewed{path_});
}

void Engine::renew_path_later() {
  if (std::exchange(renewal_due_, true)) {
    return;
  }
  lane_.after(renewal_delay, scope_.wrap([this] {
    renewal_due_ = false;
    if (phase_ == Phase::running && role_.leader != NodeId()) {
      renew_path();
    }
  }));
}

// ---- what only a leader does

void Engine::lead_on() {
  const std::map<std::string, std::string>& settings = shared_.state.settings();
  auto it = settings.find("config");
  const std::string text = options_.changes_etcd_members
                               ? founders_text(addressed(core_->membership()))
                               : options_.config_text;
  if (!text.empty() && !core_->membership().names_addresses() &&
      (it == settings.end() || it->second != text)) {
    znode::Command command;
    command.request = znode::UpdateSettings{{{"config", text}}};
    propose_own(std::move(command));
  }
  end_turn_soon();
}

// What the sessions' silence is measured by.
Instant Engine::session_now() const {
  switch (options_.planted) {
    case PlantedBug::expire_by_wall_clock: return Instant() + Duration::millis(lane_.wall().millis);
    case PlantedBug::expire_early: return lane_.now() + (lane_.now() - Instant());
    default: return lane_.now();
  }
}

void Engine::tick() {
  const Duration interval = options_.tick / 5;
  lane_.after(ports::until_next(lane_, interval), scope_.wrap([this] { tick(); }));
  compare_digests();
  snapshot_if_quiet();
  if (!keys_ticked_.has_value() && shared_.state.keys() != nullptr) {
    tick_keys();
  }
  if (phase_ != Phase::running || !role_.serving || role_.role != paxos::Role::leader) {
    return;
  }
  if (disk_watch_.stalled(lane_.now())) {
    hand_over("the local disk is unresponsive, unlike those of the other servers: " +
              disk_watch_.comparison(lane_.now()));
    return;
  }
  // Slots of an earlier leader may have replaced that text after this one was elected.
  if (options_.changes_etcd_members && !core_->membership().names_addresses() &&
      applier_.applied() == core_->last() && queue_.empty()) {
    lead_on();
  }
  const bool leaps = options_.planted == PlantedBug::expire_by_wall_clock ||
                     options_.planted == PlantedBug::expire_early;
  const Duration step_max = leaps ? interval * 1'000'000 : interval * 2;
  for (SessionId id : sessions_.expired(session_now(), step_max, shared_.state)) {
    znode::Command command;
    command.session = id;
    command.request = znode::ExpireSession{shared_.state.find_session(id)->generation};
    lane_.log().info("engine", "session 0x{:x} timed out: expired",
                     static_cast<std::uint64_t>(id.value()));
    tally_.session_expired();
    propose_own(std::move(command));
  }
  for (std::string& path : empty_nodes_.due(lane_.now(), lane_.wall(), shared_.state)) {
    znode::Command command;
    command.request = znode::DeleteContainer{std::move(path)};
    propose_own(std::move(command));
  }
  end_turn_soon();
}

}  // namespace synod::coordinator
