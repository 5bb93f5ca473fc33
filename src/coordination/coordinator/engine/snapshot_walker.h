// Takes snapshots of the state while writes go on: bounded slices on the Engine's Lane, bytes to
// the Journal.
//
//   if (walker.due(slot, size, state)) walker.begin(id_of(slot));  // right after slot was applied
//   if (walker.due_in_quiet(state)) ...                            // a few times a second
//   auto wait = walker.step(now, pace);  // once a turn, and when the wait is over
//   walker.taken(slices);                // on SliceTaken
//   walker.written();                    // on SnapshotWritten
//
// A snapshot is of the state at begin(): the state keeps pre-images of what changes before the walk
// has passed it. Slots of snapshots follow from the log alone, so that every replica takes the same
// ones: every `every` slots; and after a slot in which the zxid's counter passes a multiple of
// `every`, doubled until it is a sixteenth of the znodes. A slot may hold hundreds of writes, and
// it is writes that a restart has to replay; but not so often that a large state is written all the
// time. Few writes of large nodes fill a disk, too: so one is due when so many bytes have come
// since the last slot at which any was due. Each server takes one more when a load has
// ended, for then it disturbs nobody; what falls due within half an interval behind any of them is
// left out.
//
// Threads  Confined to the Engine's Lane. step() reads the state as its only writer does: outside a
//          WriteHold.
// Memory   Pre-images of what changed since begin(), in the state; at most slices_under_way slices.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "coordination/coordinator/messages/journal.h"
#include "coordination/coordinator/messages/pace.h"
#include "coordination/znode/state.h"
#include "platform/ports/sender.h"

namespace synod::coordinator {

struct SnapshotWalkerOptions {
  std::uint64_t every = 50'000;
  // Of log from one snapshot to the next, or as many as the state takes; 0: they do not count.
  std::uint64_t every_bytes = 64 << 20;
  std::size_t slice_size_bytes = 64 << 10;
  std::size_t slices_under_way = 16;
};

class SnapshotWalker {
 public:
  SnapshotWalker(ports::Sender<JournalCommand> journal, SnapshotWalkerOptions options)
      : journal_(std::move(journal)), options_(options) {}

  // What the state is like after a slot.
  struct Measure {
    Zxid zxid;  // the last one
    std::uint64_t nodes = 0;
    std::uint64_t state_bytes = 0;
  };
  // True if a snapshot is to be taken after this slot and none is under way. Called after every
  // slot, with the size of what it holds.
  bool due(Slot slot, std::uint64_t slot_bytes, const Measure& state);
  // True if one is to be taken now because nearly nothing was written since the last call, and half
  // as many writes as call for one stand in the log alone: a restart would have to replay them.
  bool due_in_quiet(const Measure& state);
  // Of log that a snapshot would make superfluous.
  std::uint64_t unsaved_bytes() const { return unsaved_bytes_ + failed_bytes_; }
  bool active() const { return state_ != nullptr || waiting_; }

  // The state, as it is now, is that after id.slot. Drops what is under way. `state` stays where it
  // is until written(), cancel() or destruction.
  void begin(znode::State& state, const storage::SnapshotId& id, bool makes_room = false);
  // Sends a slice if few are under way and the pace allows: one, for writes wait meanwhile. Gives
  // the time until the next one is due, if nothing else holds that back.
  std::optional<Duration> step(Instant now, const Pace& pace);
  void taken(std::size_t slices);
  // The journal has finished or given up (not `saved`): no snapshot is under way any more.
  void written(bool saved);
  // The state is about to be replaced.
  void cancel();

 private:
  bool send(JournalCommand command);
  bool send_again();
  // Writes from one snapshot to the next.
  std::uint64_t interval(std::uint64_t nodes) const;
  // The same in bytes; all there can be if they do not count.
  std::uint64_t interval_bytes(const Measure& state) const;

  ports::Sender<JournalCommand> journal_;
  SnapshotWalkerOptions options_;
  znode::State* state_ = nullptr;  // the engine's, while its walk is open
  bool waiting_ = false;           // everything was sent, SnapshotWritten is to come
  std::shared_ptr<JournalCommand> unsent_;
  std::size_t under_way_ = 0;
  Instant next_slice_;
  Slot seen_slot_;  // by due()
  Zxid seen_zxid_;
  Slot saved_slot_;                    // of the last snapshot that began
  std::uint64_t unsaved_ = 0;          // writes since then
  std::uint64_t unsaved_then_ = 0;     // at the last call of due_in_quiet()
  std::uint64_t unsaved_bytes_ = 0;    // of log since the last snapshot began
  std::uint64_t failed_bytes_ = 0;     // that the last one was to save, until it is written
  std::uint64_t bytes_since_due_ = 0;  // since the last slot at which one was due, taken or not
};

}  // namespace synod::coordinator
