// The inside of Journal; included by its own source files only.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>

#include "coordination/coordinator/journal/journal.h"
#include "coordination/coordinator/journal/log_repair.h"
#include "coordination/coordinator/journal/packer.h"
#include "coordination/coordinator/messages/pace.h"
#include "platform/ports/outbox.h"
#include "platform/ports/scope.h"

namespace synod::coordinator {

class Journal::Impl {
 public:
  Impl(ports::Lane& lane, ports::Lane& packer, ports::Disk& disk, JournalOptions options,
       ports::Sender<JournalReport> engine);

  ports::Sender<JournalCommand> commands();
  void take(JournalCommand command);
  void finish(Slot chosen);

 private:
  void soon(std::function<void()> task);
  void report(JournalReport report);
  void fail(Error error);

  void open();
  Status try_open();
  Result<std::optional<storage::SnapshotRef>> usable_snapshot();
  Status check_owner(const std::optional<storage::Identity>& identity);
  // Whether there was a log, and is none (owner.h).
  Result<std::optional<LostLog>> lost_log();
  Status move_out(const std::vector<Slot>& slots, const char* why);
  Status take_newer(const storage::SnapshotRef& ref);
  void remember_owner();
  Status read_tail(Opened& opened);

  // A damaged log or no snapshot that covers its beginning (journal_repair.cc).
  Status begin_repair(const std::string& what);
  void step_repair(bool helped);
  void take_repair(JournalCommand command);
  LogRead read_for_peer(const ReadLog& read);

  void take_records(WriteRecords write);
  void flush();
  void retry_full();
  void make_ballast();
  bool give_up_ballast();
  bool give_up_retired(const Error& error);
  void say_full(const std::string& why);
  void end_full();
  void watch_room();
  void read_log(const ReadLog& read);
  // The oldest slot that read_log() can give.
  Slot first_given() const;
  void witness_later();
  // Scrubbing (journal_repair.cc).
  void scrub_later();
  void scrub_log(std::size_t size_bytes);
  void scrub_snapshots();
  void say_rot(std::string what);
  void fill_later(Duration delay);

  // Low-priority work, one bounded step a turn (background.cc).
  void low_later();
  void low_step();
  Duration low_wait() const;
  bool low_due() const;
  bool engine_is_full() const;
  bool step_reading();
  bool drop_damaged(Slot slot, const Error& error);
  bool step_shortening();
  void perform(const BeginSnapshot& command);
  void perform(SnapshotSlice& command);
  void perform(const FinishSnapshot& command);
  void write_packed(ByteView file_bytes, bool last);
  void perform(const ReadSnapshotFile& command);
  void perform(const BeginReceive& command);
  void perform(const ReceivePart& command);
  void perform(const FinishReceive& command);
  void perform(const LoadSnapshot& command);
  void perform(const ShortenLog& command);
  void perform(const SetSnapshotsAside& command);
  void perform(const WriteRecords& command);  // never low
  void perform(const ReadLog& command);       // never low
  void perform(const RepairSlots& command);   // never low
  void perform(const ContentTaken& command);  // never low
  void perform(const RefuseSnapshot& command);

  ports::Lane& lane_;
  ports::Disk& disk_;
  JournalOptions options_;
  ports::Outbox<JournalReport> to_engine_;

  std::unique_ptr<ports::DirectoryLock> lock_;
  std::unique_ptr<storage::Log> log_;
  std::unique_ptr<storage::SnapshotStore> snapshots_;
  std::unique_ptr<LogRepair> repair_;  // under way
  bool repaired_ = false;
  // Snapshots whose log is lost: kept until the others have said which cluster this is.
  std::vector<Slot> orphans_;
  bool owner_known_ = false;  // the file says what the log says
  bool opened_ = false;
  bool written_ = false;  // records came since
  bool failed_ = false;
  std::deque<JournalCommand> early_;  // came before the log was open

  std::optional<Flushed> waiting_;  // the last that was appended and not reported
  bool flush_posted_ = false;
  bool full_ = false;
  bool ballast_ = false;  // it is there
  bool retry_armed_ = false;
  bool witness_armed_ = false;
  bool flushed_lately_ = false;
  bool fill_armed_ = false;

  Instant next_room_look_;
  std::optional<Instant> purged_at_;
  struct Shortening {
    Slot covered;
    std::uint64_t keep_slots = 0;
    Slot first;  // given before it began
  };
  std::optional<Shortening> shortening_;
  std::deque<JournalCommand> low_;
  std::deque<JournalCommand> own_;  // of the own snapshot: they wait for the packer
  bool low_posted_ = false;
  Packer packer_;
  bool makes_room_ = false;      // the own snapshot, of the log
  bool snapshot_ended_ = false;  // writer_ has nothing left but to be named
  std::unique_ptr<storage::SnapshotWriter> writer_;
  std::optional<Error> writer_error_;
  std::unique_ptr<storage::SnapshotReceiver> receiver_;
  std::optional<Error> receiver_error_;
  std::uint64_t receive_ticket_ = 0;
  // A snapshot that is being read from end to end: to check what was written, or for the engine.
  std::unique_ptr<storage::SnapshotReader> reader_;
  bool checking_ = false;
  // Of the second kind: part of the work of loading is done here while the engine is behind.
  znode::NodeMaker maker_;
  std::size_t content_under_way_ = 0;
  Instant next_low_;  // when more of what nobody waits for is due
  Pace pace_;

  bool scrub_armed_ = false;
  std::uint64_t scrubs_ = 0;  // pieces read so far
  storage::Log::ScrubAt scrub_at_;
  Instant next_scrub_round_;
  std::unique_ptr<storage::SnapshotReader> scrub_reader_;
  Slot scrubbed_;    // the last snapshot that was begun
  std::string rot_;  // said last

  ports::Scope scope_;
};

}  // namespace synod::coordinator
