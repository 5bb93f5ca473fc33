#include "coordination/coordinator/engine/engine.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "coordination/coordinator/messages/log_records.h"
#include "coordination/keyspace/store.h"
#include "platform/base/check.h"
#include "platform/base/trace.h"
#include "platform/ports/entropy.h"

namespace synod::coordinator {
namespace {

constexpr Duration view_interval = Duration::millis(50);
// A leader that is told to stop waits so long for another one to be there.
constexpr Duration leave_max = Duration::seconds(1);

template <typename T>
std::string text_of(const T& value) {
  std::ostringstream text;
  text << value;
  return text.str();
}

}  // namespace

Engine::Engine(EnginePorts ports, EngineOptions options)
    : lane_(ports.lane),
      network_(ports.network),
      shared_(ports.shared),
      to_journal_(lane_, ports.journal),
      on_failed_(std::move(ports.on_failed)),
      on_quarantined_(ports.on_quarantined ? std::move(ports.on_quarantined) : on_failed_),
      on_members_(std::move(ports.on_members)),
      options_(std::move(options)),
      applier_(ports.lane, ports.shared, std::move(ports.edges),
               znode::State::Options{.planted = options_.planted}, options_.release.rules,
               ApplierOwner{
                   [this](JournalCommand command) { journal(std::move(command)); },
                   [this](Slot slot, std::size_t size_bytes) { slot_applied(slot, size_bytes); },
                   [this] {
                     walker_.cancel();
                     digests_.forget_own();
                   },
                   [this](Slot slot, const Error& error) { refuse_snapshot(slot, error); },
                   [this](const Error& error) { fail(error); },
                   options_.audit_user.empty()
                       ? std::function<void(SessionId, const std::string&)>()
                       : [this](SessionId session,
                                const std::string& path) { audit_ephemeral(session, path); }}),
      transfers_(
          ports.lane,
          TransfersOwner{
              [this](JournalCommand command) { journal(std::move(command)); },
              [this](NodeId to, const peer::PeerMessage& message) {
                return links_ != nullptr && links_->send(to, message);
              },
              [this](NodeId to) { return links_ == nullptr ? 0 : links_->buffered(to); },
              [this](const paxos::Event& event) {
                step(event);
                end_turn_soon();
              },
              [this] { teach_by_snapshot(); },
              [this](std::size_t size_bytes) { return pace_.time_of(lane_.now(), size_bytes); }},
          options_.planted),
      walker_(ports.journal, options_.snapshots),
      repair_(lane_, RepairOwner{[this](JournalCommand command) { journal(std::move(command)); },
                                 [this](NodeId to, const peer::PeerMessage& message) {
                                   return links_ != nullptr && links_->send(to, message);
                                 },
                                 [this](NodeId last) { return peer_behind(last); },
                                 [this](NodeId node) { return peers_.contains(node); },
                                 [this] { return transfers_.receiving(); }}),
      queue_(options_.queue, options_.planted),
      barriers_(BarriersOwner{[this](std::uint64_t token) {
                                step(paxos::Read{lane_.now(), token});
                              },
                              [this](NodeId to, const peer::PeerMessage& message) {
                                return links_ != nullptr && links_->send(to, message);
                              },
                              [this](EdgeIndex edge, std::uint64_t ticket, bool ok) {
                                applier_.tell(edge, Synced{ticket, ok});
                              }},
                options_.planted),
      empty_nodes_(options_.empty_nodes) {
  const ports::WriteHold hold(shared_.gate);
  shared_.view.self = options_.self;
  shared_.view.reason = "recovering the log";
}

Engine::~Engine() = default;

void Engine::on(EdgeMessage message) {
  if (phase_ == Phase::running) {
    std::visit([this](auto&& m) { take(std::move(m)); }, std::move(message));
    end_turn_soon();
  } else if (const auto* sync = std::get_if<SyncRequest>(&message)) {
    applier_.tell(sync->edge, Synced{sync->ticket, false});
  }
}

void Engine::on(JournalReport report) {
  const bool content = std::holds_alternative<SnapshotContent>(report);
  if (phase_ != Phase::failed) {
    std::visit([this](auto&& r) { take(std::move(r)); }, std::move(report));
    end_turn_soon();
  } else if (auto* aside = std::get_if<SnapshotsSetAside>(&report)) {
    take(std::move(*aside));
  } else if (const auto* failed = std::get_if<JournalFailed>(&report)) {
    if (quarantined_.has_value()) {
      take(SnapshotsSetAside{failed->error});
    }
  }
  if (content) {
    journal(ContentTaken{});
  }
}

// ---- the core

void Engine::step(const paxos::Event& event) {
  if (phase_ != Phase::running) {
    return;
  }
  paxos::Effects effects;
  trace(lane_.log(), "paxos", ">", event);
  core_->step(event, effects);
  if (applier_.membership().empty()) {  // it began on an empty disk
    applier_.found(paxos::Membership(core_->identity().founders));
  }
  for (paxos::Effect& effect : effects) {
    trace(lane_.log(), "paxos", "<", effect);
    perform(effect);
  }
}

void Engine::perform(paxos::Effect& effect) {
  std::visit([this](auto& e) { perform(std::move(e)); }, effect);
}

void Engine::perform(paxos::Persist&& e) {
  persisted_ = e.lsn;
  if (!disk_watch_.waiting()) {
    disk_watch_.waits(lane_.now());
  }
  journal(WriteRecords{e.lsn, e.ballot, to_storage(e.record, options_.self)});
}

void Engine::perform(paxos::Send&& e) {
  if (links_ != nullptr) {
    links_->send(e.to, peer::PeerMessage(std::move(e.message)));
  }
}

void Engine::perform(paxos::Deliver&& e) {
  if (const std::optional<Duration> took = queue_.chosen(lane_.now(), e.slot)) {
    stages_.quorum.add(*took);
    if (queue_.is_unflushed(e.slot)) {
      disk_watch_.committed_by_others(*took);
    }
  }
  applier_.push(e);
}
void Engine::perform(paxos::DeliverFromLog&& e) { applier_.push(e); }
void Engine::perform(paxos::InstallSnapshot&& e) { applier_.push(e); }
void Engine::perform(paxos::SendLog&& e) { transfers_.send(e); }
void Engine::perform(paxos::SendSnapshot&& e) { transfers_.send(e); }
void Engine::perform(paxos::StopSending&& e) { transfers_.stop(e.to); }

void Engine::perform(paxos::RoleChanged&& e) {
  const bool led = role_.role == paxos::Role::leader;
  const bool leads = e.role == paxos::Role::leader;
  const bool moved = e.leader != role_.leader || e.ballot != role_.ballot;
  elections_ += leads && !led ? 1 : 0;
  role_ = e;
  lane_.log().info("engine", "{} ballot={}.{} leader={}{}", text_of(e.role), e.ballot.number,
                   e.ballot.node.value(), e.leader.value(), e.serving ? " serving" : "");
  if (leads && !led) {
    sessions_.begin(session_now());
    empty_nodes_.begin(lane_.now());
    disk_watch_.begin();
    queue_.forget_flushes();
  }
  if (moved) {
    // What was under way to another leader may be lost.
    queue_.clear();
    barriers_.lose();
    sessions_.on_leader_change(lane_.now());
    if (e.leader != NodeId()) {
      applier_.extend_leases();
      renew_path();
    }
  }
  if (e.serving) {
    lead_on();
  }
  if (e.leader != NodeId() && !leads) {
    end_leave();
  }
  update_view();
}

void Engine::perform(paxos::ProposalsLost&&) { queue_.forget_proposals(); }
void Engine::perform(paxos::ReadReady&& e) { barriers_.ready(e.token, e.slot); }
void Engine::perform(paxos::ReadFailed&& e) { barriers_.failed(e.token); }

void Engine::perform(paxos::WakeAt&& e) {
  lane_.cancel(alarm_);
  alarm_ = ports::TimerId();
  if (e.at == Instant::max()) {
    return;
  }
  alarm_ = lane_.after(e.at - lane_.now(), scope_.wrap([this] {
    alarm_ = ports::TimerId();
    step(paxos::Tick{lane_.now()});
    end_turn_soon();
  }));
}

void Engine::perform(paxos::Note&& e) {
  e.warning ? lane_.log().warning("paxos", "{}", e.text) : lane_.log().info("paxos", "{}", e.text);
}

// ---- the journal

void Engine::journal(JournalCommand command) { to_journal_.send(std::move(command)); }

void Engine::take(Flushed&& r) {
  flushes_.add(r.took);
  stages_.flush.add(r.took);
  flushed_ = std::max(flushed_, r.lsn);
  const bool slow = disk_watch_.flushed(lane_.now(), r.took, flushed_ < persisted_);
  queue_.flushed(flushed_);
  step(paxos::Durable{lane_.now(), r.ballot, r.lsn, r.took});
  if (slow && phase_ == Phase::running) {
    hand_over("the local disk is slower than those of the other servers: " +
              disk_watch_.comparison(lane_.now()));
  }
}

void Engine::take(LogRead&& r) {
  if (repair_.give(r, core_.has_value() ? core_->chosen() : Slot())) {
    return;
  }
  if (r.ticket == replay_ticket_ && phase_ == Phase::recovering) {
    if (r.error.has_value()) {
      fail(with_context("the log cannot be read back", *r.error));
      return;
    }
    replay(std::move(r.slots));
    replay_on();
  } else if (!transfers_.on(r)) {
    applier_.on(r);
  }
}

void Engine::take(SliceTaken&& r) { walker_.taken(r.slices); }

void Engine::take(SnapshotWritten&& r) {
  walker_.written(r.ref.has_value());
  const bool tight = std::exchange(makes_room_, false);
  next_room_ = tight && r.ref.has_value() ? Instant() : next_room_;  // it helps: as often as needed
  if (r.ref.has_value()) {
    lane_.log().info("engine", "snapshot of slot {} written, {} bytes", r.ref->id.slot.value(),
                     r.ref->file_size_bytes);
    tally_.snapshot_is_written(lane_.now(), lane_.wall());
    journal(ShortenLog{r.ref->id.slot, tight ? 0 : options_.log_slots_kept, tight});
    if (std::exchange(log_unreadable_, false)) {
      step(paxos::LogTrimmed{r.ref->id.slot.next()});
    }
  }
}

// The state is whole where the log is not: whoever lags gets a snapshot of it instead. What is bad
// stays until a restart has it fetched from peers.
void Engine::teach_by_snapshot() {
  log_unreadable_ = true;
  if (!walker_.active()) {
    begin_snapshot(applier_.applied());
  }
}

void Engine::take(SnapshotFileRead&& r) { transfers_.on(r); }
void Engine::take(PartTaken&& r) { transfers_.on(r); }
void Engine::take(SnapshotReceived&& r) { transfers_.on(r); }

void Engine::take(LogShortened&& r) { step(paxos::LogTrimmed{r.log_first}); }

// A leader that cannot write lets another one lead; its own clients' reads go on.
void Engine::take(JournalFull&& r) {
  disk_full_ = r.full;
  if (r.full) {
    hand_over("the local disk is full");
    make_room();
  }
  if (phase_ == Phase::running) {
    update_view();
  }
}

void Engine::take(RoomLow&& r) {
  if (make_room()) {
    lane_.log().warning("engine", "only {} bytes are free: taking a snapshot to shrink the log",
                        r.available_bytes);
  }
}

// What a snapshot covers may go. Not for the sake of a little: somebody else may fill the disk.
bool Engine::make_room() {
  constexpr std::uint64_t worth_bytes = 1 << 20;
  constexpr Duration again_after = Duration::seconds(30);
  const std::uint64_t worth = std::max(worth_bytes, measure().state_bytes / 4);
  if (phase_ != Phase::running || walker_.active() || walker_.unsaved_bytes() < worth ||
      lane_.now() < next_room_) {
    return false;
  }
  next_room_ = lane_.now() + again_after;
  makes_room_ = true;
  begin_snapshot(applier_.applied());
  return true;
}

void Engine::take(RotFound&& r) { rot_ = std::move(r.what); }

void Engine::hand_over(const std::string& why) {
  if (role_.role == paxos::Role::leader) {
    lane_.log().warning("engine", "transferring leadership: {}", why);
    step(paxos::HandOver{lane_.now()});
  }
}

void Engine::leave(std::function<void()> left) {
  left_ = std::move(left);
  const bool others = phase_ == Phase::running && core_->followers().following > 0;
  if (role_.role != paxos::Role::leader || !others) {
    end_leave();
    return;
  }
  lane_.after(leave_max, scope_.wrap([this] {
    if (left_) {
      lane_.log().warning("engine", "no server took over within {} ms", leave_max.millis());
      end_leave();
    }
  }));
  hand_over("the server is shutting down");
}

// All are told to stop at once: nobody is left who could take over.
void Engine::leave_if_alone() {
  const bool alone = std::none_of(peers_.begin(), peers_.end(),
                                  [this](const auto& peer) { return links_->up(peer.first); });
  if (left_ && alone) {
    end_leave();
  }
}

void Engine::end_leave() {
  if (left_) {
    lane_.after(Duration(), scope_.wrap(std::exchange(left_, nullptr)));
  }
}

void Engine::take(JournalFailed&& r) { fail(r.error); }

void Engine::take_no_part(const Error& error) {
  lane_.log().error("engine", "no longer participating in the ensemble: {}", to_string(error));
  phase_ = Phase::failed;
  repair_.end();
  lane_.cancel(alarm_);
  // Destroyed on the next turn: one of them may be calling just now.
  std::shared_ptr<peer::Links> links = std::move(links_);
  lane_.after(Duration(), [links] {});
  {
    const ports::WriteHold hold(shared_.gate);
    shared_.view.failed = true;
    shared_.view.serving = false;
    shared_.view.reason = to_string(error);
  }
}

void Engine::audit_ephemeral(SessionId session, std::string path) {
  std::replace_if(
      path.begin(), path.end(), [](char c) { return static_cast<unsigned char>(c) < ' '; }, '?');
  lane_.log().info(
      "audit",
      "session=0x{:x}	user={}	operation=ephemeralZNodeDeletionOnSessionCloseOrExpire	"
      "znode={}	result=success",
      static_cast<std::uint64_t>(session.value()), options_.audit_user, path);
}

void Engine::fail(const Error& error) {
  if (phase_ != Phase::failed) {
    take_no_part(error);
    on_failed_(error);
  }
}

// ---- turns

void Engine::end_turn_soon() {
  if (turn_end_posted_) {
    return;
  }
  turn_end_posted_ = true;
  auto end = scope_.wrap([this] {
    turn_end_posted_ = false;
    end_turn();
  });
  if (!lane_.try_post(end)) {
    lane_.after(Duration(), end);
  }
}

// Everything that came in meanwhile has been handled: propose it as one batch, let watermarks
// leave, apply.
void Engine::end_turn() {
  if (phase_ != Phase::running) {
    return;
  }
  barriers_.begin(role_.role == paxos::Role::leader, role_.leader);
  if (role_.role == paxos::Role::leader) {
    propose_gathered();
  } else {
    forward_gathered();
  }
  step(paxos::TurnEnded{lane_.now()});
  apply_some();
  if (lane_.now() - view_updated_ >= view_interval) {
    update_view();
  }
}

void Engine::apply_some() {
  const bool more = applier_.run();
  const bool room = queue_.applied(applier_.applied());
  const bool judged = reconfig_waits_ && applier_.applied() == core_->last();
  if (room || judged) {
    reconfig_waits_ = reconfig_waits_ && !judged;
    end_turn_soon();  // what waits may be proposed
  }
  barriers_.settle(applier_.applied());
  walk();
  if (more && !std::exchange(applying_posted_, true)) {
    auto again = scope_.wrap([this] {
      applying_posted_ = false;
      if (phase_ == Phase::running) {
        apply_some();
      }
    });
    // Posted slices would fill the whole turn, at whose end other writes are proposed.
    const bool is_slice = shared_.state.keys() != nullptr && shared_.state.keys()->is_busy();
    if (is_slice || applier_.is_within_slot() || !lane_.try_post(again)) {
      lane_.after(Duration(), again);
    }
  }
}

void Engine::slot_applied(Slot slot, std::size_t size_bytes) {
  if (size_bytes > 0) {
    pace_.wrote(lane_.now(), size_bytes);
  }
  note_digest(slot);
  snapshot_if_due(slot, size_bytes);
}

// A snapshot of the state goes on, beside writes at a pace.
void Engine::walk() {
  const std::optional<Duration> wait = walker_.step(lane_.now(), pace_);
  if (wait.has_value() && !std::exchange(walking_later_, true)) {
    lane_.after(*wait, scope_.wrap([this] {
      walking_later_ = false;
      walk();
    }));
  }
}

SnapshotWalker::Measure Engine::measure() const {
  const znode::State& state = shared_.state;
  const znode::Counts counts = state.counts();
  const std::uint64_t key_bytes = state.keys() == nullptr ? 0 : state.keys()->size_bytes();
  return {state.last_zxid(), counts.nodes, size_bytes(counts) + key_bytes};
}

void Engine::snapshot_if_due(Slot slot, std::size_t size_bytes) {
  const bool due = walker_.due(slot, size_bytes, measure());
  if (phase_ == Phase::running && (due || snapshot_waits_)) {
    begin_snapshot(slot);
  }
}

void Engine::snapshot_if_quiet() {
  if (phase_ == Phase::running && (walker_.due_in_quiet(measure()) || snapshot_waits_) &&
      applier_.waiting() == 0) {
    begin_snapshot(applier_.applied());
  }
}

// Of the state as it is: `slot` was applied last.
void Engine::begin_snapshot(Slot slot) {
  snapshot_waits_ = applier_.keys_behind() || applier_.is_within_slot();
  if (snapshot_waits_) {
    return;
  }
  storage::SnapshotId id;
  id.cluster = core_->identity().cluster;
  id.slot = slot;
  id.chain = applier_.chain().value();
  id.digest = shared_.state.digest();
  id.meta = paxos::encode(applier_.membership());
  tally_.snapshot_begins(lane_.now(), shared_.state.last_zxid());
  walker_.begin(shared_.state, id, makes_room_);
}

void Engine::update_view() {
  view_updated_ = lane_.now();
  ClusterView view;
  view.self = options_.self;
  view.cluster = core_->identity().cluster;
  view.role = role_.role;
  view.leader = role_.leader;
  view.ballot = role_.ballot;
  view.serving = role_.role == paxos::Role::leader ? role_.serving : speaks_to_leader();
  view.applied = applier_.applied();
  view.last = core_->last();
  for (const paxos::Member& member : core_->membership().members()) {
    view.voters += member.observer ? 0 : 1;
  }
  const paxos::Member* self = core_->membership().find(options_.self);
  view.observes = self == nullptr || self->observer;
  view.votes = core_->membership().votes(options_.self, core_->identity().incarnation);
  const paxos::Core::Followers followers = core_->followers();
  view.followers = static_cast<std::uint32_t>(followers.following);
  view.synced_followers = static_cast<std::uint32_t>(followers.synced);
  view.pending_syncs = barriers_.pending();
  view.synced_observers = static_cast<std::uint32_t>(followers.synced_observers);
  view.rules = options_.release.rules;
  view.agreed_rules = core_->agreed_rules();
  view.lease_ms = options_.lease.millis();
  view.lease_held = core_->holds_lease(view_updated_);
  view.elections = elections_;
  view.proposals = proposals_;
  view.flush_p99 = flushes_.percentile(99);
  view.slow_applies = applier_.slow_applies();
  view.ttl_nodes_made = applier_.ttl_nodes_made();
  view.ttl_nodes_removed = applier_.ttl_nodes_removed();
  view.quota_exceeded = applier_.quota_exceeded();
  tally_.look(view_updated_, view);
  view.stages = stages_;
  view.stages.apply = applier_.latency();
  view.reason = view.serving ? "" : why_not_serving();
  if (const std::string slow = view.serving ? "" : disk_watch_.slowness(view_updated_);
      !slow.empty()) {
    view.reason += "; " + slow;
  }
  view.disk_full = disk_full_;
  view.rot = rot_;
  view.keyspace = keyspace_usage();
  if (disk_full_) {
    view.reason += view.reason.empty() ? "" : "; ";
    view.reason += "the disk of this server is full: writes wait for free space";
  }
  watch_state_limit();
  view.state_limit_bytes = options_.state_limit_bytes;
  view.state_full = state_full_;
  if (state_full_) {
    view.reason += view.reason.empty() ? "" : "; ";
    view.reason += "the state is at its size limit: writes that enlarge it are rejected";
  }
  outage_log_.note(view);
  tell_members();
  const ports::WriteHold hold(shared_.gate);
  shared_.view = std::move(view);
}

}  // namespace synod::coordinator
