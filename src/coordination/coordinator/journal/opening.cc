// From the files to Opened: which log and which snapshot this server goes on with.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "coordination/coordinator/journal/journal_impl.h"
#include "coordination/coordinator/journal/owner.h"
#include "platform/ports/entropy.h"

namespace synod::coordinator {

void Journal::Impl::open() {
  if (Status opened = try_open(); !opened) {
    fail(opened.error());
    return;
  }
  if (repair_ != nullptr) {
    step_repair(false);
    return;
  }
  opened_ = true;
  make_ballast();
  scrub_later();
  std::deque<JournalCommand> early = std::move(early_);
  early_.clear();
  for (JournalCommand& command : early) {
    take(std::move(command));
  }
}

Status Journal::Impl::try_open() {
  SYNOD_TRY(disk_.make_directories(options_.log_directory));
  SYNOD_TRY_ASSIGN(lock_, disk_.lock(options_.log_directory));
  SYNOD_TRY_ASSIGN(
      storage::OpenedLog opened,
      storage::Log::open(disk_, options_.log_directory, options_.log, lane_.entropy().next()));
  SYNOD_TRY(check_owner(opened.state.identity));
  if (opened.damage.has_value() && opened.damage->file == "damaged") {
    SYNOD_TRY(storage::Log::set_aside(disk_, options_.log_directory));  // it was begun before
    SYNOD_TRY_ASSIGN(opened, storage::Log::open(disk_, options_.log_directory, options_.log,
                                                lane_.entropy().next()));
  }
  SYNOD_TRY_ASSIGN(snapshots_, storage::SnapshotStore::open(disk_, options_.snapshot_directory,
                                                            options_.snapshot));
  if (opened.damage.has_value()) {
    const storage::Damage& d = *opened.damage;
    return begin_repair(fmt::format("{}/{} is damaged at {}: {}", options_.log_directory, d.file,
                                    d.offset, d.reason));
  }
  log_ = std::move(opened.log);
  Opened report_opened;
  SYNOD_TRY_ASSIGN(report_opened.lost, lost_log());
  if (!report_opened.lost.has_value()) {
    SYNOD_TRY_ASSIGN(report_opened.snapshot, usable_snapshot());
  }
  if (!report_opened.snapshot.has_value() && log_->first_slot().value() > 1) {
    log_.reset();
    return begin_repair(
        fmt::format("{} does not start at slot 1, and no valid snapshot in {} covers the gap",
                    options_.log_directory, options_.snapshot_directory));
  }
  SYNOD_TRY(read_tail(report_opened));
  report_opened.state = log_->state();
  report_opened.log_first = first_given();
  report_opened.tail_state = opened.tail;
  report_opened.fresh = opened.fresh;
  remember_owner();
  lane_.log().info("journal", "opened last={} chosen={} log_first={} snapshot={} tail={}",
                   report_opened.state.last.value(), report_opened.state.chosen.value(),
                   report_opened.log_first.value(),
                   report_opened.snapshot ? report_opened.snapshot->id.slot.value() : 0,
                   storage::to_string(opened.tail));
  report(std::move(report_opened));
  return {};
}

// Disks that were exchanged, or a wrong myid.
Status Journal::Impl::check_owner(const std::optional<storage::Identity>& identity) {
  const auto owner = read_owner(disk_, options_.snapshot_directory);
  const bool told = owner && owner->has_value();
  const NodeId node = identity.has_value() ? identity->node : told ? (*owner)->node : NodeId();
  if (options_.self == NodeId() || node == NodeId() || node == options_.self) {
    return {};
  }
  return Error{ErrorCode::invalid_argument,
               fmt::format("this dataDir belongs to server {}: {} is its log, but myid says that "
                           "this is server {}. Give each server its own disk, or correct myid",
                           number_of(node), options_.log_directory, number_of(options_.self))};
}

// A log that is new beside data that are not.
Result<std::optional<LostLog>> Journal::Impl::lost_log() {
  const storage::LogState& state = log_->state();
  orphans_.clear();
  if (state.last > Slot() ||
      (state.identity.has_value() && state.identity->cluster != ClusterId())) {
    return std::optional<LostLog>{};
  }
  const auto owner = read_owner(disk_, options_.snapshot_directory);
  const auto newest = snapshots_->latest();
  if (!owner && owner.error().code != ErrorCode::corrupt) {
    return owner.error();
  }
  if (!newest.has_value() && owner && !owner->has_value()) {
    return std::optional<LostLog>{};
  }
  for (const storage::SnapshotRef& ref : snapshots_->all()) {
    orphans_.push_back(ref.id.slot);
  }
  LostLog lost;
  lost.log_directory = options_.log_directory;
  lost.snapshot_directory = options_.snapshot_directory;
  if (newest.has_value()) {
    lost.cluster = newest->id.cluster;
    lost.snapshot = newest->id.slot;
    lost.members = newest->id.meta;
  } else {
    lost.cluster = owner ? (*owner)->cluster : paxos::cluster_unknown;
  }
  return std::optional<LostLog>(std::move(lost));
}

// Nothing that does not fit is deleted: somebody may have put the wrong log beside it.
Status Journal::Impl::move_out(const std::vector<Slot>& slots, const char* why) {
  if (slots.empty()) {
    return {};
  }
  SYNOD_TRY_ASSIGN(const std::string kept, snapshots_->move_out(slots));
  for (const Slot slot : slots) {
    lane_.log().warning("journal", "the snapshot of slot {} {}: it is kept in {} and not used",
                        slot.value(), why, kept);
  }
  return {};
}

// Once the log says which cluster this is, durably.
void Journal::Impl::remember_owner() {
  const auto& identity = log_->state().identity;
  if (owner_known_ || !identity.has_value() || identity->cluster == ClusterId()) {
    return;
  }
  owner_known_ = true;
  const DataOwner owner{identity->node, identity->cluster, options_.log_directory};
  Status done = move_out(std::exchange(orphans_, {}), "has lost its log");
  if (done) {
    const auto before = read_owner(disk_, options_.snapshot_directory);
    const bool same = before && before->has_value() && **before == owner;
    done = same ? Status() : write_owner(disk_, options_.snapshot_directory, owner);
  }
  if (!done) {
    lane_.log().warning("journal", "{} does not record the location of the log: {}",
                        options_.snapshot_directory, done.error().message);
  }
}

// A snapshot behind the end of the log. A peer has sent it, and the record that would have adopted
// it was never written; or else this log is an old copy, or has lost its end.
Status Journal::Impl::take_newer(const storage::SnapshotRef& ref) {
  const storage::LogState& state = log_->state();
  paxos::Membership members;
  if (paxos::decode(ref.id.meta, members) && members.members().size() == 1) {
    return Error{
        ErrorCode::corrupt,
        fmt::format("the log in {} ends at slot {}, but the snapshot in {} is of slot {}: this is "
                    "an old copy of the log, or its tail is lost. If the right log cannot be "
                    "found, move {} away and restart the server",
                    options_.log_directory, state.last.value(), options_.snapshot_directory,
                    ref.id.slot.value(), options_.log_directory)};
  }
  SYNOD_TRY(move_out({ref.id.slot}, "is newer than the log"));
  if (storage::doubt_of(state.notes) == std::optional<std::uint64_t>(storage::doubt_unclaimed)) {
    return {};
  }
  for (storage::Note& note : storage::doubt_anew(state.notes)) {
    log_->append(std::move(note));
  }
  return log_->flush();
}

// The newest snapshot that belongs to the visible history.
Result<std::optional<storage::SnapshotRef>> Journal::Impl::usable_snapshot() {
  const storage::LogState& state = log_->state();
  for (const storage::SnapshotRef& ref : snapshots_->all()) {
    const Slot slot = ref.id.slot;
    const auto chain = state.chain_at(slot);
    const bool other_cluster = state.identity.has_value() && state.identity->cluster.value() != 0 &&
                               state.identity->cluster != ref.id.cluster;
    if (slot > state.last && !other_cluster) {
      SYNOD_TRY(take_newer(ref));
      continue;
    }
    if (other_cluster || (chain.has_value() && *chain != ref.id.chain)) {
      SYNOD_TRY(move_out({slot}, "belongs to a different history than the log"));
      continue;
    }
    if (slot >= state.base && slot.value() + 1 >= log_->first_slot().value()) {
      return std::optional<storage::SnapshotRef>{ref};
    }
  }
  return std::optional<storage::SnapshotRef>{};
}

Status Journal::Impl::read_tail(Opened& opened) {
  const Slot covered = opened.snapshot ? opened.snapshot->id.slot : Slot();
  opened.tail_before_chain =
      opened.snapshot ? opened.snapshot->id.chain : log_->state().chain_at(covered).value_or(0);
  if (log_->state().last > covered) {
    SYNOD_TRY_ASSIGN(opened.tail, log_->read(covered.next(), log_->state().last,
                                             options_.opened_tail_size_bytes));
  }
  return {};
}

}  // namespace synod::coordinator
