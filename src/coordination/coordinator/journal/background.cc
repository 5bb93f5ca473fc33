// The journal's low-priority work: snapshots out and in, and the shortening of the log.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "coordination/coordinator/journal/journal_impl.h"
#include "coordination/storage/removal.h"
#include "platform/base/check.h"

namespace synod::coordinator {
namespace {

// Pieces of 256 KiB. Their memory is used again and again, which costs less than new memory.
constexpr std::size_t content_under_way_max = 16;
// The engine has enough to do for the time that making the nodes of a piece takes.
constexpr std::size_t engine_busy_from = 3;

}  // namespace

// A snapshot is given no faster than the engine takes it.
bool Journal::Impl::engine_is_full() const {
  return reader_ != nullptr && !checking_ && content_under_way_ >= content_under_way_max;
}

bool Journal::Impl::low_due() const { return !low_.empty() || (!own_.empty() && !packer_.busy()); }

void Journal::Impl::low_later() {
  if (low_posted_ || engine_is_full() ||
      (!low_due() && reader_ == nullptr && !shortening_.has_value())) {
    return;
  }
  low_posted_ = true;
  auto step = [this] {
    low_posted_ = false;
    low_step();
  };
  const Duration wait = low_wait();
  wait > Duration() ? static_cast<void>(lane_.after(wait, scope_.wrap(step))) : soon(step);
}

// Nobody waits for the check of a snapshot or for room: beside writes both keep a pace, unless
// something else is to be done behind them.
Duration Journal::Impl::low_wait() const {
  const bool unhurried = !low_due() && (reader_ == nullptr || checking_);
  return unhurried ? std::max(next_low_ - lane_.now(), Duration()) : Duration();
}

void Journal::Impl::low_step() {
  if (failed_ || engine_is_full()) {
    return;
  }
  if (!step_reading() && !step_shortening() && low_due()) {
    std::deque<JournalCommand>& from = low_.empty() ? own_ : low_;
    JournalCommand command = std::move(from.front());
    from.pop_front();
    std::visit([this](auto& c) { perform(c); }, command);
  }
  low_later();
}

// Not to be used again: after a restart the one before takes its place. True if that was done now.
bool Journal::Impl::drop_damaged(Slot slot, const Error& error) {
  lane_.log().error("journal", "snapshot of slot {} is damaged: {}", slot.value(), error.message);
  if (Status aside = snapshots_->set_aside(slot); !aside) {
    lane_.log().error("journal", "and cannot be quarantined: {}", aside.error().message);
    return false;
  }
  if (checking_ || written_) {
    return false;
  }
  // Nothing has happened since it was opened: open again, with the one before or with a peer's.
  shortening_.reset();
  log_.reset();
  lock_.reset();
  opened_ = false;
  open();
  return true;
}

// One chunk of the snapshot under reading; false if there is none.
bool Journal::Impl::step_reading() {
  if (reader_ == nullptr) {
    return false;
  }
  const storage::SnapshotRef ref = reader_->ref();
  Bytes bytes;
  Result<std::size_t> size = 0;
  if (checking_) {
    size = reader_->check_next();
  } else if (auto piece = reader_->next(); piece) {
    bytes = std::move(piece).value();
    size = bytes.size();
  } else {
    size = piece.error();
  }
  const bool ended = !size || *size == 0;
  if (ended) {
    reader_.reset();
  }
  if (!size && size.error().code == ErrorCode::corrupt) {
    if (drop_damaged(ref.id.slot, size.error())) {
      return true;
    }
  }
  if (checking_) {
    // What is read from the disk, which may be far less than what it unpacks to.
    const std::uint64_t content = std::max<std::uint64_t>(ref.content_size_bytes, 1);
    const std::uint64_t read = size ? *size * ref.file_size_bytes / content : 0;
    next_low_ = pace_.own_next(next_low_, lane_.now(), read);
    if (ended) {
      SnapshotWritten written;
      if (size) {
        written.ref = ref;
      } else {
        written.error = size.error();
      }
      report(std::move(written));
    }
    return true;
  }
  SnapshotContent content;
  content.slot = ref.id.slot;
  if (size) {
    content.piece = maker_.take(std::move(bytes), content_under_way_ >= engine_busy_from);
  } else {
    content.error = size.error();
  }
  ++content_under_way_;
  report(std::move(content));
  return true;
}

// --- a snapshot of our own

void Journal::Impl::perform(const BeginSnapshot& command) {
  writer_.reset();
  writer_error_.reset();
  snapshot_ended_ = false;
  makes_room_ = command.makes_room;
  if (makes_room_) {
    give_up_ballast();
  }
  auto writer = snapshots_->begin();
  if (writer) {
    writer_ = std::move(writer).value();
    write_packed(packer_.begin(command.id, options_.snapshot), false);
  } else {
    writer_error_ = writer.error();
  }
}

// Nothing to do if it was given up meanwhile.
void Journal::Impl::write_packed(ByteView file_bytes, bool last) {
  if (writer_ == nullptr) {
    return;
  }
  Status written = writer_->append(file_bytes);
  if (written && last) {
    written = writer_->end();
  }
  if (!written) {
    writer_error_ = written.error();
    writer_.reset();
  }
}

// All that have come go together: where processors are few, each way to the packer takes long.
void Journal::Impl::perform(SnapshotSlice& command) {
  std::vector<Bytes> slices;
  slices.push_back(std::move(command.bytes));
  while (!own_.empty() && std::holds_alternative<SnapshotSlice>(own_.front())) {
    slices.push_back(std::move(std::get<SnapshotSlice>(own_.front()).bytes));
    own_.pop_front();
  }
  const SliceTaken taken{slices.size()};
  if (writer_ == nullptr) {
    report(taken);
    return;
  }
  packer_.pack(std::move(slices), [this, taken](const Bytes& file_bytes) {
    write_packed(file_bytes, false);
    report(taken);
    low_later();
  });
}

void Journal::Impl::perform(const FinishSnapshot& command) {
  if (writer_ != nullptr && !std::exchange(snapshot_ended_, true)) {
    own_.emplace_front(command);  // once more, for its name: writes that wait come between
    packer_.end([this](const Bytes& file_bytes) {
      write_packed(file_bytes, true);
      low_later();
    });
    return;
  }
  Result<storage::SnapshotRef> ref =
      writer_error_.value_or(Error{ErrorCode::internal, "no snapshot is in progress"});
  if (writer_ != nullptr) {
    const Status named = writer_->finish(packer_.ref());
    ref = named ? Result<storage::SnapshotRef>(packer_.ref()) : named.error();
    writer_.reset();
  }
  if (!ref && std::exchange(makes_room_, false)) {
    snapshots_->drop_unfinished();
    make_ballast();
  }
  if (ref && options_.planted == PlantedBug::snapshot_not_atomic) {
    report(SnapshotWritten{std::move(ref).value(), {}});
    return;
  }
  if (ref) {
    // Read back past the page cache before anything is removed on its account.
    auto reader = snapshots_->read(ref->id.slot, true);
    if (reader) {
      reader_ = std::move(reader).value();
      checking_ = true;
      return;
    }
    ref = reader.error();
  }
  lane_.log().warning("journal", "no snapshot was written: {}", ref.error().message);
  while (give_up_retired(ref.error())) {
  }
  report(SnapshotWritten{{}, ref.error()});
}

void Journal::Impl::perform(const LoadSnapshot& command) {
  auto reader = snapshots_->read(command.slot);
  if (!reader) {
    SnapshotContent content;
    content.slot = command.slot;
    content.error = reader.error();
    report(std::move(content));
    return;
  }
  reader_ = std::move(reader).value();
  checking_ = false;
  maker_ = znode::NodeMaker();
  content_under_way_ = 0;
}

void Journal::Impl::perform(const RefuseSnapshot& command) {
  checking_ = false;
  if (!drop_damaged(command.slot, command.error)) {
    fail(command.error);
  }
}

// --- to and from peers

void Journal::Impl::perform(const ReadSnapshotFile& command) {
  SnapshotFileRead answer;
  answer.ticket = command.ticket;
  answer.offset = command.offset;
  answer.error = Error{ErrorCode::not_found, "no such snapshot"};
  const Slot last = log_ != nullptr ? log_->state().last : repair_->last();
  for (const storage::SnapshotRef& ref : snapshots_->all()) {
    // One above the visible log is not ours yet: it waits for its Adopt record.
    const bool wanted =
        command.slot.value() == 0 ? ref.id.slot <= last : ref.id.slot == command.slot;
    if (!wanted) {
      continue;
    }
    answer.ref = ref;
    auto bytes = snapshots_->read_file_at(ref.id.slot, command.offset, command.size_bytes);
    if (bytes) {
      answer.bytes = std::move(bytes).value();
      answer.error.reset();
    } else {
      answer.error = bytes.error();
    }
    break;
  }
  report(std::move(answer));
}

void Journal::Impl::perform(const BeginReceive& command) {
  receiver_.reset();
  receiver_error_.reset();
  receive_ticket_ = command.ticket;
  auto receiver = snapshots_->receive();
  if (receiver) {
    receiver_ = std::move(receiver).value();
  } else {
    receiver_error_ = receiver.error();
  }
}

void Journal::Impl::perform(const ReceivePart& command) {
  if (receiver_ == nullptr) {
    return;
  }
  if (Status taken = receiver_->append(command.file_bytes); !taken) {
    receiver_error_ = taken.error();
    receiver_.reset();
    return;
  }
  report(PartTaken{receive_ticket_, receiver_->received_bytes()});
}

void Journal::Impl::perform(const FinishReceive& command) {
  SnapshotReceived answer;
  answer.ticket = receive_ticket_;
  if (receiver_ != nullptr) {
    auto ref = receiver_->finish(command.expected);
    receiver_.reset();
    if (ref) {
      answer.ref = std::move(ref).value();
    } else {
      answer.error = ref.error();
    }
  } else {
    answer.error =
        receiver_error_.value_or(Error{ErrorCode::internal, "no snapshot is being received"});
    while (give_up_retired(*answer.error)) {
    }
  }
  const std::optional<storage::SnapshotRef> ref = answer.ref;
  report(std::move(answer));
  if (repair_ != nullptr && ref.has_value()) {
    Status taken = repair_->take_snapshot(*ref);
    taken ? step_repair(true) : fail(taken.error());
  }
}

// --- shortening

void Journal::Impl::perform(const ShortenLog& command) {
  if (!command.tight && purged_at_.has_value() &&
      lane_.now() - *purged_at_ < options_.purge_interval) {
    return;
  }
  purged_at_ = lane_.now();
  const Slot first = first_given();
  const auto oldest = snapshots_->remove_old(command.covered);
  if (!oldest) {
    lane_.log().warning("journal", "cannot delete old snapshots: {}", oldest.error().message);
    return;
  }
  if (!oldest->has_value()) {
    return;  // nothing covers anything
  }
  shortening_ = Shortening{command.tight ? command.covered : **oldest, command.keep_slots, first};
  if (options_.planted == PlantedBug::purge_too_early) {
    shortening_ = Shortening{log_->state().last, 0, first};
  }
}

// A part of a snapshot or of a segment; false if the log is not being shortened.
bool Journal::Impl::step_shortening() {
  if (!shortening_.has_value()) {
    return false;
  }
  Result<bool> removed = snapshots_->free_step();
  if (removed && !*removed) {
    removed = log_->remove_step(shortening_->covered, shortening_->keep_slots);
  }
  if (!removed) {
    lane_.log().warning("journal", "cannot delete old snapshots or segments: {}",
                        removed.error().message);
  }
  if (removed && *removed) {
    next_low_ = pace_.own_next(next_low_, lane_.now(), storage::Removal::step_size_bytes);
    return true;
  }
  make_ballast();  // it may have made way for the snapshot
  const Slot before = std::exchange(shortening_, std::nullopt)->first;
  if (first_given() != before) {
    report(LogShortened{first_given()});
  }
  return true;
}

void Journal::Impl::perform(const WriteRecords&) { SYNOD_UNREACHABLE("records are never low"); }
void Journal::Impl::perform(const ContentTaken&) { SYNOD_UNREACHABLE("it is no work"); }
void Journal::Impl::perform(const ReadLog&) { SYNOD_UNREACHABLE("reads are never low"); }
void Journal::Impl::perform(const SetSnapshotsAside&) {
  writer_.reset();
  std::erase_if(own_, [](const JournalCommand& command) {
    return std::holds_alternative<BeginSnapshot>(command);
  });
  reader_.reset();
  SnapshotsSetAside done;
  for (const storage::SnapshotRef& ref : snapshots_->all()) {
    if (Status aside = snapshots_->set_aside(ref.id.slot); !aside) {
      done.error = aside.error();
    }
  }
  report(std::move(done));
}

void Journal::Impl::perform(const RepairSlots&) { SYNOD_UNREACHABLE("repairs are never low"); }

}  // namespace synod::coordinator
