#include "coordination/coordinator/engine/snapshot_walker.h"

#include <algorithm>
#include <utility>

namespace synod::coordinator {
namespace {

// A load has ended when less than one in so many of the unsaved writes came since the last look.
constexpr std::uint64_t quiet_part = 1000;

}  // namespace

std::uint64_t SnapshotWalker::interval(std::uint64_t nodes) const {
  std::uint64_t writes = options_.every;
  while (writes < nodes / 16) {
    writes *= 2;
  }
  return writes;
}

std::uint64_t SnapshotWalker::interval_bytes(const Measure& state) const {
  return options_.every_bytes == 0 ? UINT64_MAX : std::max(options_.every_bytes, state.state_bytes);
}

bool SnapshotWalker::due(Slot slot, std::uint64_t slot_bytes, const Measure& state) {
  const Zxid zxid = state.zxid;
  const auto epoch = [](Zxid id) { return id.value() >> 32; };
  const auto counter = [](Zxid id) { return static_cast<std::uint64_t>(id.value() & 0xffffffff); };
  const std::uint64_t writes = interval(state.nodes);
  const bool next = slot.value() == seen_slot_.value() + 1;
  const bool follows = next && epoch(zxid) == epoch(seen_zxid_);
  const bool passed = follows && counter(zxid) / writes > counter(seen_zxid_) / writes;
  if (next) {
    unsaved_ += counter(zxid) - (follows ? counter(seen_zxid_) : 0);
    unsaved_bytes_ += slot_bytes;
    bytes_since_due_ += slot_bytes;
  } else {  // the state is that of another snapshot
    unsaved_ = 0;
    unsaved_bytes_ = failed_bytes_ = bytes_since_due_ = 0;
    saved_slot_ = slot;
  }
  seen_slot_ = slot;
  seen_zxid_ = zxid;
  // Not right behind one that was taken in a pause.
  const bool by_writes = passed && unsaved_ >= writes / 2;
  const bool by_slots = slot.value() % options_.every == 0 &&
                        slot.value() - saved_slot_.value() >= options_.every / 2;
  const bool by_bytes = bytes_since_due_ >= interval_bytes(state);
  if (slot.value() == 0 || !(by_writes || by_slots || by_bytes)) {
    return false;
  }
  bytes_since_due_ = 0;
  return !active();
}

bool SnapshotWalker::due_in_quiet(const Measure& state) {
  const std::uint64_t lately =
      unsaved_ - std::min(unsaved_, std::exchange(unsaved_then_, unsaved_));
  const bool many =
      unsaved_ >= interval(state.nodes) / 2 || unsaved_bytes_ >= interval_bytes(state) / 2;
  return !active() && many && lately <= unsaved_ / quiet_part;
}

void SnapshotWalker::begin(znode::State& state, const storage::SnapshotId& id, bool makes_room) {
  cancel();
  unsaved_ = 0;
  failed_bytes_ += std::exchange(unsaved_bytes_, 0);
  bytes_since_due_ = 0;
  saved_slot_ = id.slot;
  state_ = &state;
  state.begin_snapshot();
  under_way_ = 0;
  waiting_ = false;
  static_cast<void>(send(BeginSnapshot{id, makes_room}));
}

// Keeps the command if the journal's queue is full: the next step tries again.
bool SnapshotWalker::send(JournalCommand command) {
  unsent_ = std::make_shared<JournalCommand>(std::move(command));
  return send_again();
}

bool SnapshotWalker::send_again() {
  if (unsent_ != nullptr && !journal_.try_send(unsent_)) {
    return false;
  }
  unsent_.reset();
  return true;
}

std::optional<Duration> SnapshotWalker::step(Instant now, const Pace& pace) {
  if (!send_again()) {
    return {};
  }
  if (state_ == nullptr || under_way_ >= options_.slices_under_way) {
    return {};
  }
  if (now < next_slice_) {
    return next_slice_ - now;
  }
  if (state_->skip_in_snapshot()) {
    return Duration();
  }
  Bytes bytes = state_->next_slice(options_.slice_size_bytes);
  next_slice_ = pace.own_next(next_slice_, now, bytes.size());
  if (bytes.empty()) {
    state_ = nullptr;
    waiting_ = true;
    static_cast<void>(send(FinishSnapshot{}));
    return {};
  }
  ++under_way_;
  return send(SnapshotSlice{std::move(bytes)}) ? std::optional(next_slice_ - now) : std::nullopt;
}

void SnapshotWalker::taken(std::size_t slices) { under_way_ -= std::min(slices, under_way_); }

void SnapshotWalker::written(bool saved) {
  cancel();
  failed_bytes_ = saved ? 0 : failed_bytes_;
  waiting_ = false;
}

void SnapshotWalker::cancel() {
  if (state_ != nullptr) {
    state_->drop_snapshot();
    state_ = nullptr;
  }
  unsent_.reset();
}

}  // namespace synod::coordinator
