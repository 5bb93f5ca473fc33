#include "coordination/coordinator/engine/applier.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "coordination/coordinator/config/release.h"
#include "coordination/coordinator/messages/entry_reader.h"
#include "coordination/coordinator/messages/log_records.h"
#include "platform/base/check.h"

namespace synod::coordinator {
namespace {

// Tickets of our reads; those of transfers and the engine's lie elsewhere.
constexpr std::uint64_t ticket_base = std::uint64_t{1} << 62;
constexpr std::size_t log_read_size_bytes = 4 << 20;
// The latch is given back after so many commands or so long: readers wait no longer.
constexpr std::size_t commands_per_hold = 16;
constexpr Duration hold_max = Duration::micros(200);
// One turn of applying; then others have theirs.
constexpr Duration run_max = Duration::millis(2);
constexpr std::size_t slots_per_run = 256;
// A session with more ends in slices, so that heartbeats and reads come between.
constexpr std::size_t ephemerals_at_once_max = 20'000;
constexpr std::size_t ephemerals_per_hold = 1'000;
// Beyond it everything waits for the keyspace. Each writer has at most a megabyte under way.
constexpr std::size_t key_backlog_bytes_max = 64 << 20;
constexpr Duration slow_apply = Duration::millis(1);
constexpr Duration warning_interval = Duration::seconds(1);
constexpr std::size_t folders_counted_max = 256;  // that quotas have refused writes in

}  // namespace

Applier::Applier(ports::Lane& lane, Shared& shared, std::vector<ports::Sender<Wake>> edges,
                 znode::State::Options state_options, RulesVersion rules, ApplierOwner owner)
    : lane_(lane),
      shared_(shared),
      edges_(std::move(edges)),
      to_wake_(edges_.size(), false),
      state_options_(state_options),
      rules_(rules),
      owner_(std::move(owner)) {}

void Applier::restore(znode::State state, Slot slot, paxos::Chain chain,
                      const paxos::Membership& membership) {
  {
    const ports::WriteHold hold(shared_.gate);
    shared_.state = std::move(state);
    drop_key_backlog();
    shared_.lease_clock.clear();
  }
  applied_ = slot;
  chain_ = chain;
  membership_ = membership;
}

// ---- what the core delivers

void Applier::push(const paxos::Deliver& e) {
  queue_.push_back(Ready{e.slot, e.entry, e.chain, lane_.now()});
}

void Applier::push(const paxos::DeliverFromLog& e) {
  queue_.push_back(FromLog{e.first, e.last, false});
}

void Applier::push(const paxos::InstallSnapshot& e) {
  if (open_) {  // the snapshot may yet be refused, so the state must be that of a slot
    while (!apply_commands(*open_)) {
    }
    applied_ = open_->ready.slot;
    open_.reset();
    wake();
  }
  // What stands before it is in the snapshot.
  queue_.clear();
  queue_.push_back(Install{e.slot, false, nullptr});
  chain_ = e.chain;
  membership_ = e.membership;
}

bool Applier::on(const LogRead& report) {
  if (report.ticket != (ticket_base | read_ticket_) || queue_.empty()) {
    return report.ticket >= ticket_base && report.ticket < 2 * ticket_base;
  }
  auto* wanted = std::get_if<FromLog>(&queue_.front());
  if (wanted == nullptr) {
    return true;
  }
  if (report.error.has_value()) {
    owner_.failed(with_context("chosen slots cannot be read back", *report.error));
    return true;
  }
  const FromLog all = *wanted;
  queue_.pop_front();
  if (report.slots.back().slot < all.last) {
    queue_.push_front(FromLog{report.slots.back().slot.next(), all.last, false});
  }
  for (auto it = report.slots.rbegin(); it != report.slots.rend(); ++it) {
    Result<paxos::RecoveredEntry> entry = to_paxos(*it);
    if (!entry) {
      owner_.failed(entry.error());
      return true;
    }
    queue_.push_front(Ready{it->slot, std::move(entry->entry), entry->chain, lane_.now()});
  }
  return true;
}

void Applier::on(SnapshotContent report) {
  auto* install_item = queue_.empty() ? nullptr : std::get_if<Install>(&queue_.front());
  const bool refused = install_item != nullptr && install_item->loader == nullptr;
  if (install_item == nullptr || install_item->slot != report.slot || refused) {
    return;
  }
  if (report.error.has_value()) {
    owner_.failed(with_context("the snapshot cannot be read back", *report.error));
    return;
  }
  if (!report.piece.bytes.empty()) {
    if (Status fed = install_item->loader->feed(std::move(report.piece)); !fed) {
      install_item->loader.reset();
      fed.error().code == ErrorCode::corrupt
          ? owner_.refused(report.slot, fed.error())
          : owner_.failed(with_context("the snapshot does not contain a valid state", fed.error()));
    }
    return;
  }
  Result<znode::State> state = install_item->loader->finish();
  if (!state) {
    owner_.failed(with_context("the snapshot does not contain a valid state", state.error()));
    return;
  }
  queue_.pop_front();
  install(std::move(state).value(), report.slot);
}

void Applier::install(znode::State state, Slot slot) {
  owner_.replacing();
  held_.clear();  // their edges ask again
  Zxid before;
  {
    const ports::WriteHold hold(shared_.gate);
    before = shared_.state.last_zxid();
    std::swap(shared_.state, state);
    drop_key_backlog();
    shared_.lease_clock.clear();  // it has missed renewals
    for (EdgeIndex edge = 0; edge < edges_.size(); ++edge) {
      put(edge, StateReplaced{before});
    }
  }
  extend_leases();
  applied_ = slot;
  wake();
  owner_.applied(slot, 0);
}

// ---- applying

bool Applier::run() {
  const bool more = run_slots();
  run_keys();
  return more || keys_behind();
}

bool Applier::run_slots() {
  const Instant began = lane_.now();
  if (open_ && !apply(*open_)) {
    return true;
  }
  for (std::size_t slots = 0; !queue_.empty(); ++slots) {
    if (slots >= slots_per_run || lane_.now() - began > run_max ||
        key_backlog_bytes_ > key_backlog_bytes_max) {
      return true;
    }
    if (auto* from_log = std::get_if<FromLog>(&queue_.front())) {
      if (!std::exchange(from_log->asked, true)) {
        owner_.journal(ReadLog{ticket_base | ++read_ticket_, from_log->first, from_log->last,
                               log_read_size_bytes});
      }
      return false;
    }
    if (auto* snapshot = std::get_if<Install>(&queue_.front())) {
      if (!std::exchange(snapshot->asked, true)) {
        snapshot->loader = std::make_unique<znode::Loader>(state_options_);
        owner_.journal(LoadSnapshot{snapshot->slot});
      }
      return false;
    }
    const Ready& next = std::get<Ready>(queue_.front());
    const RulesVersion rules = rules_of(next.entry);
    const Status known = check_rules(next.slot, rules, rules_);
    rules_seen_ = std::max(rules_seen_, rules);
    const bool passes_over = state_options_.planted == PlantedBug::rules_not_agreed;
    if (!known && !passes_over) {
      owner_.failed(known.error());
      return false;
    }
    Ready ready = std::move(std::get<Ready>(queue_.front()));
    queue_.pop_front();
    if (!known) {
      ready.entry = paxos::make_entry(paxos::EntryKind::readmit, paxos::encode(paxos::Readmit{}));
    }
    if (!apply(open_.emplace(std::move(ready)))) {
      return true;
    }
  }
  return false;
}

bool Applier::apply(OpenSlot& open) {
  SYNOD_CHECK(open.ready.slot == applied_.next());
  const paxos::EntryKind kind = open.ready.entry.kind;
  holding_ = kind == paxos::EntryKind::membership;
  const bool is_whole = apply_commands(open);
  holding_ = false;
  for (const auto& [session, path] : std::exchange(gone_, {})) {
    owner_.ephemeral_gone(session, path);
  }
  if (!is_whole) {
    wake();
    return false;
  }
  const Ready ready = std::move(open.ready);
  open_.reset();
  if (kind == paxos::EntryKind::open || kind == paxos::EntryKind::readmit) {
    const ports::WriteHold hold(shared_.gate);
    give_held();
  }
  membership_ = membership_.after(ready.entry);
  chain_ = ready.chain;
  applied_ = ready.slot;
  latency_.add(lane_.now() - ready.known);
  wake();
  owner_.applied(ready.slot, ready.entry.value == nullptr ? 0 : ready.entry.value->size());
  return true;
}

// Under the gate.
void Applier::give_held() {
  for (auto& [edge, item] : held_) {
    put(edge, std::move(item));
  }
  held_.clear();
}

bool Applier::apply_commands(OpenSlot& open) {
  if (open.ending != nullptr && !end_large_session(open)) {
    return false;
  }
  EntryReader& entry = open.entry;
  const Slot slot = open.ready.slot;
  while (!entry.at_end()) {
    const ports::WriteHold hold(shared_.gate);
    // Not left to the periodic update: a backup takes this as the bound of acknowledged writes.
    shared_.view.applied = slot;
    shared_.view.last = std::max(shared_.view.last, slot);
    const Instant began = lane_.now();
    for (std::size_t i = 0; i < commands_per_hold && !entry.at_end(); ++i) {
      const Result<const znode::Command*> command = entry.next();
      if (!command) {
        lane_.log().error("engine", "slot {}: {}: the rest of the batch is ignored", slot.value(),
                          command.error().message);
        return true;
      }
      if (shared_.state.ephemerals_ended_by(**command) > ephemerals_at_once_max) {
        open.ending = *command;
        return false;
      }
      apply_command(entry.header(), **command);
      const Duration took = lane_.now() - began;
      slow_applies_ += took > slow_apply ? 1 : 0;
      if (took > hold_max) {
        break;
      }
    }
  }
  return true;
}

// Who exceeds a quota does it with every write. Only the leader says so, as in ZooKeeper.
void Applier::warn(const std::string& text) {
  if (shared_.view.role != paxos::Role::leader) {
    return;
  }
  ++warnings_;
  if (warned_ != Instant() && lane_.now() - warned_ < warning_interval) {
    return;
  }
  lane_.log().warning(
      "quota", "{}{}", text,
      warnings_ > 1 ? fmt::format(" ({} similar messages suppressed)", warnings_ - 1) : "");
  warned_ = lane_.now();
  warnings_ = 0;
}

Applier::ExpectedMap::iterator Applier::find_expected(const znode::Command& command) {
  if (command.session == SessionId()) {
    return expected_.end();
  }
  std::uint64_t nonce = 0;
  if (const auto* create = std::get_if<znode::CreateSession>(&command.request)) {
    nonce = create->nonce;
  } else if (const auto* attach = std::get_if<znode::AttachSession>(&command.request)) {
    nonce = attach->nonce;
  }
  return expected_.find(Key{command.session, command.generation, command.sequence, nonce});
}

void Applier::answer_reads(const Expected& expected, const znode::Command& command) {
  put(expected.edge, ReadsAnswered{command.session, command.generation, expected.reads->first,
                                   answer_early(shared_.state, *expected.reads,
                                                {command.identities, shared_.switches})});
}

void Applier::note_ephemerals(SessionId session, const znode::Effects& effects) {
  for (const znode::Trigger& trigger : effects.triggers) {
    if (owner_.ephemeral_gone && trigger.type == zkwire::EventType::node_deleted) {
      gone_.emplace_back(session, trigger.path);
    }
  }
}

// Readers see the ephemerals go in steps. None sees one again at another server: its attach comes
// later in the log.
bool Applier::end_large_session(OpenSlot& open) {
  const ports::WriteHold hold(shared_.gate);
  const znode::Command& command = *open.ending;
  if (const auto expected = find_expected(command);
      expected != expected_.end() && expected->second.reads != nullptr) {
    answer_reads(expected->second, command);
    expected->second.reads = nullptr;
  }
  if (shared_.state.ephemerals_ended_by(command) > ephemerals_per_hold) {
    const znode::Effects effects =
        shared_.state.remove_ephemerals(open.entry.header(), command, ephemerals_per_hold);
    note_ephemerals(command.session, effects);
    fire(effects);
    return false;
  }
  apply_command(open.entry.header(), command);
  open.ending = nullptr;
  return true;
}

// Under the gate.
void Applier::fire(const znode::Effects& effects) {
  for (EdgeIndex edge = 0; edge < edges_.size(); ++edge) {
    const bool deaf = edge > 0 && state_options_.planted == PlantedBug::watch_one_edge_only;
    if (shared_.inboxes[edge].watched && !deaf) {
      for (const znode::Trigger& trigger : effects.triggers) {
        put(edge, Fired{trigger, effects.outcome.zxid});
      }
    }
    for (const znode::SessionEffect& session : effects.sessions) {
      if (!shared_.inboxes[edge].of_keys) {
        put(edge, SessionChanged{session});
      }
    }
  }
}

// Under the gate.
void Applier::apply_command(const znode::BatchHeader& header, const znode::Command& command) {
  if (std::holds_alternative<znode::KeyCommand>(command.request)) {
    return apply_key_command(command);
  }
  const auto expected = find_expected(command);
  // What the session asked for before this write is answered before anybody sees the write.
  const bool asks = expected != expected_.end() && expected->second.reads != nullptr &&
                    shared_.state.is_next(command);
  const bool late = state_options_.planted == PlantedBug::read_behind_later_write;
  if (asks && !late) {
    answer_reads(expected->second, command);
  }
  znode::Effects effects = shared_.state.apply(header, command);
  if (!effects.sessions.empty()) {
    note_ephemerals(command.session, effects);
  }
  if (asks && late) {
    answer_reads(expected->second, command);
  }
  ttl_nodes_made_ += static_cast<std::uint64_t>(effects.ttl_nodes_made);
  ttl_nodes_removed_ += static_cast<std::uint64_t>(effects.ttl_nodes_removed);
  if (!effects.warning.empty()) {
    warn(effects.warning);
  }
  if (!effects.quota_exceeded.empty() && shared_.view.role == paxos::Role::leader &&
      (quota_exceeded_.size() < folders_counted_max ||
       quota_exceeded_.contains(effects.quota_exceeded))) {
    ++quota_exceeded_[effects.quota_exceeded];
  }
  fire(effects);
  if (command.session == SessionId()) {
    return;
  }
  // A change through etcd's API has no session in the state, which so does not look at its code.
  if (const auto* failed = std::get_if<znode::FailWrite>(&command.request);
      failed != nullptr && command.sequence == Sequence()) {
    effects.outcome.code = failed->code;
  }
  if (expected != expected_.end()) {
    Applied result{command.session, command.generation, command.sequence,
                   std::get<std::uint64_t>(expected->first), std::move(effects.outcome)};
    if (holding_) {
      held_.emplace_back(expected->second.edge, std::move(result));
    } else {
      put(expected->second.edge, std::move(result));
    }
    expected_.erase(expected);
  }
}

// ---- edges

void Applier::expect(const Submit& submit, std::uint64_t path) {
  expected_[Key{submit.session, submit.generation, submit.sequence, submit.nonce}] = {
      submit.edge, path, submit.reads};
}

void Applier::forget_before(std::uint64_t path) {
  std::erase_if(expected_, [&](const auto& one) { return one.second.path < path; });
}

void Applier::put(EdgeIndex edge, InboxItem item) {
  std::vector<InboxItem>& items = shared_.inboxes[edge].items;
  if (items.empty()) {
    to_wake_[edge] = true;
    shared_.inboxes[edge].since = lane_.now();
  }
  items.push_back(std::move(item));
}

void Applier::wake() {
  for (EdgeIndex edge = 0; edge < edges_.size(); ++edge) {
    // A full Lane is awake; it looks at its inbox before it answers anything.
    if (to_wake_[edge] && edges_[edge].try_send(Wake{})) {
      to_wake_[edge] = false;
    }
  }
}

void Applier::tell(EdgeIndex edge, InboxItem item) {
  if (edge >= edges_.size()) {
    return;
  }
  if (const auto* synced = std::get_if<Synced>(&item);
      synced != nullptr && synced->ok && shared_.inboxes[edge].of_keys && keys_behind()) {
    key_backlog_.emplace_back(PassedBarrier{edge, *synced});
    return;
  }
  {
    const ports::WriteHold hold(shared_.gate);
    put(edge, std::move(item));
  }
  wake();
}

void Applier::tell_all(const InboxItem& item) {
  {
    const ports::WriteHold hold(shared_.gate);
    for (EdgeIndex edge = 0; edge < edges_.size(); ++edge) {
      put(edge, item);
    }
  }
  wake();
}

}  // namespace synod::coordinator
