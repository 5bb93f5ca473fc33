// What a coordinator's Engine and Journal say to each other.
//
//   Engine  -> Journal  JournalCommand through a Sender, performed in order
//   Journal -> Engine   JournalReport through a Sender
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "coordination/paxos/events.h"
#include "coordination/storage/log.h"
#include "coordination/storage/log_state.h"
#include "coordination/storage/record.h"
#include "coordination/storage/snapshot.h"
#include "coordination/znode/node_maker.h"
#include "platform/base/bytes.h"
#include "platform/base/ids.h"
#include "platform/base/one_of.h"
#include "platform/base/result.h"

namespace synod::coordinator {

// ---- Engine -> Journal

// Append the records; report Flushed once they are durable. Everything that gathered during one
// flush goes with the next: no timer.
struct WriteRecords {
  paxos::Lsn lsn;
  paxos::Ballot ballot;
  std::vector<storage::Record> records;
};
// Answered by LogRead, behind every WriteRecords sent before (flushing first if need be).
struct ReadLog {
  std::uint64_t ticket = 0;
  Slot from;
  Slot through;
  std::size_t size_bytes_max = 1 << 20;
};
// A snapshot of the engine's own state, in order: begin, slices, finish. A begin drops an
// unfinished one. Low-priority work: each slice is answered by SliceTaken once it is written, and
// the sender keeps few of them under way; the whole by SnapshotWritten, when it was read back and
// is durable.
struct BeginSnapshot {
  storage::SnapshotId id;
  // The disk is nearly full, and this is to let a part of the log go: the room that is kept for
  // emergencies is for it.
  bool makes_room = false;
};
struct SnapshotSlice {
  Bytes bytes;
};
struct FinishSnapshot {};
// Part of the newest snapshot's file (`slot` 0), or of that of the slot, for a peer. Answered by
// SnapshotFileRead.
struct ReadSnapshotFile {
  std::uint64_t ticket = 0;
  Slot slot;
  std::uint64_t offset = 0;
  std::size_t size_bytes = 0;
};
// A snapshot file from a peer, in order: begin, parts, finish. Low-priority work: each part is
// answered by PartTaken, the whole by SnapshotReceived.
struct BeginReceive {
  std::uint64_t ticket = 0;
};
struct ReceivePart {
  Bytes file_bytes;
};
struct FinishReceive {
  storage::SnapshotId expected;
};
// Give the content of a durable snapshot. Answered by SnapshotContent, many times; each is answered
// by ContentTaken, and few are under way.
struct LoadSnapshot {
  Slot slot;
};
struct ContentTaken {};
// Its checksums agree and yet it is not the state that was written. For a snapshot that is loaded
// first of all: it is set aside, and Opened comes again.
struct RefuseSnapshot {
  Slot slot;
  Error error;
};
// Through here the state is covered by a durable snapshot and nobody needs the log: old segments
// and snapshots may go (the one before the newest stays, and the log behind it). Done as
// low-priority work; reports LogShortened when the log's begin moved.
struct ShortenLog {
  Slot covered;
  std::uint64_t keep_slots = 0;
  // The disk is nearly full: at once, and through `covered`, though only one snapshot covers that.
  bool tight = false;
};
// What a peer gave for RepairNeeds: consecutive slots, or none. Answered by RepairNeeds or, when
// nothing is missing any more, by Opened.
struct RepairSlots {
  std::uint64_t before_chain = 0;
  Slot chosen;     // known to the peer
  Slot log_first;  // the oldest slot that the peer's log has
  Slot snapshot;   // the peer's newest snapshot; 0: none
  std::vector<storage::SlotValue> slots;
};
// The state is wrong, and perhaps was already when the snapshots were made: all are set aside, and
// the next start takes its state from the log or from a peer. Answered by SnapshotsSetAside.
struct SetSnapshotsAside {};
SYNOD_ONE_OF(JournalCommand, WriteRecords, ReadLog, BeginSnapshot, SnapshotSlice, FinishSnapshot,
             ReadSnapshotFile, BeginReceive, ReceivePart, FinishReceive, LoadSnapshot, ContentTaken,
             RefuseSnapshot, ShortenLog, RepairSlots, SetSnapshotsAside);

// ---- Journal -> Engine

// The log is not there, and what lies beside it says that there was one: this server has forgotten
// what it promised and what it held.
struct LostLog {
  ClusterId cluster;
  std::string log_directory;  // where it should be
  std::string snapshot_directory;
  Slot snapshot;  // the newest one that is left; 0: none
  Bytes members;  // as it names them
};
// First: what the disk held. Comes again if the snapshot, while it is loaded first of all, turns
// out to be damaged: what was said before is void then. `tail` are the visible slots above the
// latest snapshot's slot (or all), in order; if they are many, the engine gets the first part here
// (about 16 MiB) and asks for the rest by ReadLog. A snapshot's content follows through
// LoadSnapshot.
struct Opened {
  storage::LogState state;
  std::vector<storage::SlotValue> tail;
  std::uint64_t tail_before_chain = 0;  // of the slot before the first of `tail`
  Slot log_first;                       // the oldest slot that ReadLog can give
  std::optional<storage::SnapshotRef> snapshot;
  storage::Tail tail_state = storage::Tail::clean;
  bool fresh = false;
  std::optional<LostLog> lost;
};
// Before Opened, perhaps many times: what the disk held is damaged, and this is missing. Until it
// has come from peers by RepairSlots, or as a snapshot by BeginReceive and so on, the journal only
// answers reads. `helped`: what came last brought it further.
struct RepairNeeds {
  std::optional<storage::Identity> identity;
  Slot first;
  Slot through;
  bool snapshot = false;  // the peer that answered last no longer has these slots: its snapshot
  bool helped = false;
  std::string reason;  // what is damaged, in words
};
// Every record through `lsn` is durable.
struct Flushed {
  paxos::Lsn lsn;
  paxos::Ballot ballot;
  Duration took = {};  // by the flush itself
};
struct LogRead {
  std::uint64_t ticket = 0;
  std::vector<storage::SlotValue> slots;  // from `from` on, at least one unless failed
  std::uint64_t before_chain = 0;         // of from - 1
  Slot log_first;                         // the oldest slot there is
  Slot snapshot;                          // of the newest snapshot; 0: none
  std::optional<Error> error;
};
struct SliceTaken {
  std::size_t slices = 0;
};
struct SnapshotWritten {
  std::optional<storage::SnapshotRef> ref;
  std::optional<Error> error;
};
struct SnapshotFileRead {
  std::uint64_t ticket = 0;
  storage::SnapshotRef ref;
  std::uint64_t offset = 0;
  Bytes bytes;  // empty at the end of the file
  std::optional<Error> error;
};
struct PartTaken {
  std::uint64_t ticket = 0;
  std::uint64_t received_bytes = 0;
};
struct SnapshotReceived {
  std::uint64_t ticket = 0;
  std::optional<storage::SnapshotRef> ref;
  std::optional<Error> error;
};
struct SnapshotContent {
  Slot slot;
  znode::SnapshotPiece piece;  // without bytes: the end
  std::optional<Error> error;
};
struct LogShortened {
  Slot log_first;
};
// Something that was durable went bad, found by scrubbing before it was needed. This process does
// not need it; what peers hold makes it good at the next start.
struct RotFound {
  std::string what;
};
// The disk has no room: what waits is kept and tried again, nothing becomes durable meanwhile. Said
// when it begins and when it ends.
struct JournalFull {
  bool full = false;
};
// There soon will be none: a snapshot would let a part of the log go. Said again every few seconds.
struct RoomLow {
  std::uint64_t available_bytes = 0;
};
// The end of this journal: nothing more becomes durable. The engine stops taking part and says so.
struct JournalFailed {
  Error error;
};
struct SnapshotsSetAside {
  std::optional<Error> error;
};
SYNOD_MOVED_ONE_OF(JournalReport, Opened, RepairNeeds, Flushed, LogRead, SliceTaken,
                   SnapshotWritten, SnapshotFileRead, PartTaken, SnapshotReceived, SnapshotContent,
                   LogShortened, JournalFull, RoomLow, RotFound, JournalFailed, SnapshotsSetAside);

}  // namespace synod::coordinator
