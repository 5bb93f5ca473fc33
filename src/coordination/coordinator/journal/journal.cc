#include "coordination/coordinator/journal/journal.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <utility>

#include "coordination/coordinator/journal/journal_impl.h"
#include "platform/base/check.h"

namespace synod::coordinator {

Journal::Impl::Impl(ports::Lane& lane, ports::Lane& packer, ports::Disk& disk,
                    JournalOptions options, ports::Sender<JournalReport> engine)
    : lane_(lane),
      disk_(disk),
      options_(std::move(options)),
      to_engine_(lane, std::move(engine)),
      packer_(lane, packer) {
  soon([this] { open(); });
}

ports::Sender<JournalCommand> Journal::Impl::commands() {
  return ports::Sender<JournalCommand>(
      lane_, scope_.wrap([this](JournalCommand command) { take(std::move(command)); }));
}

// A full Lane is no reason to forget work of our own.
void Journal::Impl::soon(std::function<void()> task) {
  if (!lane_.try_post(scope_.wrap(task))) {
    lane_.after(Duration::millis(1), scope_.wrap(std::move(task)));
  }
}

// --- reports

void Journal::Impl::report(JournalReport report) {
  if (!failed_ || std::holds_alternative<JournalFailed>(report)) {
    to_engine_.send(std::move(report));
  }
}

void Journal::Impl::fail(Error error) {
  if (failed_) {
    return;
  }
  lane_.log().error("journal", "stopped: {}", to_string(error));
  failed_ = true;
  low_.clear();
  own_.clear();
  writer_.reset();  // what the packer still has is written nowhere
  report(JournalFailed{std::move(error)});
}

// --- commands

void Journal::Impl::take(JournalCommand command) {
  if (failed_) {
    return;
  }
  if (repair_ != nullptr) {
    take_repair(std::move(command));
  } else if (!opened_) {
    early_.push_back(std::move(command));
  } else if (auto* write = std::get_if<WriteRecords>(&command)) {
    take_records(std::move(*write));
  } else if (auto* read = std::get_if<ReadLog>(&command)) {
    read_log(*read);
  } else if (std::holds_alternative<ContentTaken>(command)) {
    content_under_way_ -= std::min<std::size_t>(content_under_way_, 1);
    low_later();
  } else if (!std::holds_alternative<RepairSlots>(command)) {  // else one that came too late
    const bool own = std::holds_alternative<BeginSnapshot>(command) ||
                     std::holds_alternative<SnapshotSlice>(command) ||
                     std::holds_alternative<FinishSnapshot>(command);
    (own ? own_ : low_).push_back(std::move(command));
    low_later();
  }
}

void Journal::Impl::take_records(WriteRecords write) {
  written_ = true;
  for (storage::Record& record : write.records) {
    if (const auto* value = std::get_if<storage::Value>(&record)) {
      pace_.wrote(lane_.now(), value->bytes.size());
    }
    log_->append(std::move(record));
  }
  if (options_.planted == PlantedBug::answer_before_flush) {
    report(Flushed{write.lsn, write.ballot, {}});
  }
  waiting_ = Flushed{write.lsn, write.ballot, {}};
  if (!flush_posted_) {
    // Behind everything that waits on the Lane already: it joins this flush.
    flush_posted_ = true;
    soon([this] {
      flush_posted_ = false;
      flush();
    });
  }
}

void Journal::Impl::flush() {
  if (failed_ || !waiting_.has_value()) {
    return;
  }
  const Instant started = lane_.now();
  Status flushed = log_->flush();
  while (!flushed && give_up_retired(flushed.error())) {
    flushed = log_->flush();
  }
  if (!flushed && flushed.error().code == ErrorCode::full) {
    say_full(flushed.error().message);
    if (give_up_ballast()) {
      flushed = log_->flush();
    }
  }
  if (!flushed) {
    if (flushed.error().code != ErrorCode::full) {
      fail(flushed.error());
      return;
    }
    retry_full();
    return;
  }
  end_full();
  waiting_->took = lane_.now() - started;
  if (options_.planted != PlantedBug::answer_before_flush) {
    report(*waiting_);
  }
  waiting_.reset();
  remember_owner();
  witness_later();
  fill_later(options_.fill_interval);
}

void Journal::Impl::retry_full() {
  if (!retry_armed_) {
    retry_armed_ = true;
    lane_.after(options_.retry_full_delay, scope_.wrap([this] {
      retry_armed_ = false;
      if (waiting_.has_value()) {
        flush();
      } else if (!failed_) {
        end_full();
      }
    }));
  }
}

// --- a full disk

void Journal::Impl::say_full(const std::string& why) {
  if (!full_) {
    full_ = true;
    lane_.log().error("journal", "no disk space for the log, retrying: {}", why);
    report(JournalFull{true});
  }
}

// Best effort: without it a full disk is waited out all the same.
void Journal::Impl::make_ballast() {
  if (options_.ballast_size_bytes == 0 || ballast_) {
    return;
  }
  const std::string path = options_.log_directory + "/ballast";
  if (auto old = disk_.open(path, ports::OpenMode::read); old) {
    const auto size = (*old)->size();
    ballast_ = size && *size == options_.ballast_size_bytes;
  }
  const auto space = disk_.space(options_.log_directory);
  if (ballast_ || !space || space->available_bytes < 4 * options_.ballast_size_bytes) {
    return;
  }
  auto file = disk_.open(path, ports::OpenMode::create);
  Status made = file ? Status{} : Status(file.error());
  if (made) {
    made = (*file)->write_at(0, Bytes(options_.ballast_size_bytes, '\0'));
  }
  if (made) {
    made = (*file)->flush();
  }
  ballast_ = made.has_value();
  if (!ballast_) {
    static_cast<void>(disk_.remove(path));
  }
}

// What backups may want to have goes before anybody has to wait for room.
bool Journal::Impl::give_up_retired(const Error& error) {
  if (error.code != ErrorCode::full || log_ == nullptr || !log_->give_up_retired()) {
    return false;
  }
  lane_.log().warning("journal", "the disk is full: deleted part of the log retained for backups");
  return true;
}

bool Journal::Impl::give_up_ballast() {
  if (!std::exchange(ballast_, false)) {
    return false;
  }
  const bool gone = disk_.remove(options_.log_directory + "/ballast").has_value();
  if (gone) {
    lane_.log().warning("journal", "released the reserved disk space of {} bytes",
                        options_.ballast_size_bytes);
  }
  return gone;
}

// A write went through, or some time has passed. It is over when the ballast is back.
void Journal::Impl::end_full() {
  if (!full_) {
    return;
  }
  make_ballast();
  if (options_.ballast_size_bytes > 0 && !ballast_) {
    retry_full();
    return;
  }
  full_ = false;
  lane_.log().info("journal", "there is disk space for the log again");
  report(JournalFull{false});
}

// Before the disk is full: a snapshot needs room, too.
void Journal::Impl::watch_room() {
  if (lane_.now() < next_room_look_) {
    return;
  }
  next_room_look_ = lane_.now() + options_.room_interval;
  const auto space = disk_.space(options_.log_directory);
  if (space && space->available_bytes < std::min(options_.room_low_bytes, space->total_bytes / 8)) {
    report(RoomLow{space->available_bytes});
  }
}

// A slot is given with the chain before it. Where the oldest segment begins with slots that replace
// others, what was before those is not known any more after a restart.
Slot Journal::Impl::first_given() const {
  const storage::LogState& state = log_->state();
  Slot first = std::max(log_->first_slot(), Slot(1));
  while (first <= state.last && !state.chain_at(Slot(first.value() - 1)).has_value()) {
    first = first.next();
  }
  return first;
}

void Journal::Impl::read_log(const ReadLog& read) {
  flush();
  if (failed_) {
    return;
  }
  LogRead answer;
  answer.ticket = read.ticket;
  auto slots = log_->read(read.from, read.through, read.size_bytes_max);
  const auto before =
      log_->state().chain_at(Slot(std::max<std::uint64_t>(read.from.value(), 1) - 1));
  if (!slots) {
    answer.error = slots.error();
  } else if (slots->empty() || !before.has_value()) {
    answer.error = Error{ErrorCode::not_found,
                         fmt::format("slot {} is not in the log of slots {}-{}", read.from.value(),
                                     log_->first_slot().value(), log_->state().last.value())};
  } else {
    answer.slots = std::move(slots).value();
    answer.before_chain = *before;
  }
  answer.log_first = first_given();
  const auto newest = snapshots_->latest();
  answer.snapshot = newest.has_value() ? std::min(newest->id.slot, log_->state().last) : Slot();
  report(std::move(answer));
}

// --- when nothing else is to do

void Journal::Impl::witness_later() {
  flushed_lately_ = true;
  if (witness_armed_) {
    return;
  }
  witness_armed_ = true;
  lane_.after(options_.witness_delay, scope_.wrap([this] {
    witness_armed_ = false;
    if (failed_ || full_) {
      return;
    }
    if (flushed_lately_) {
      witness_later();
      flushed_lately_ = false;
      return;
    }
    flush();
    if (failed_ || full_) {
      return;
    }
    Status written = log_->flush_witness();
    if (!written && written.error().code != ErrorCode::full) {
      fail(written.error());
    }
  }));
}

void Journal::Impl::fill_later(Duration delay) {
  if (fill_armed_) {
    return;
  }
  fill_armed_ = true;
  lane_.after(delay, scope_.wrap([this] {
    fill_armed_ = false;
    if (failed_ || log_ == nullptr) {
      return;
    }
    const auto more = log_->prepare_step();
    if (!more) {
      lane_.log().warning("journal", "cannot preallocate the next segment: {}",
                          more.error().message);
      fill_later(Duration::seconds(5));
    } else if (*more) {
      fill_later(options_.fill_interval);
    }
  }));
}

void Journal::Impl::finish(Slot chosen) {
  if (!opened_ || failed_ || full_) {
    return;
  }
  if (chosen > log_->state().chosen && chosen <= log_->state().last) {
    log_->append(storage::Chosen{chosen});
  }
  Status written = log_->flush();
  if (written) {
    written = log_->flush_witness();
  }
  if (!written) {
    lane_.log().warning("journal", "cannot write the witness record after the last group: {}",
                        to_string(written.error()));
  }
}

// --- the face

Journal::Journal(ports::Lane& lane, ports::Lane& packer, ports::Disk& disk, JournalOptions options,
                 ports::Sender<JournalReport> engine)
    : impl_(std::make_unique<Impl>(lane, packer, disk, std::move(options), std::move(engine))) {}
Journal::~Journal() = default;

ports::Sender<JournalCommand> Journal::commands() { return impl_->commands(); }

void Journal::on(JournalCommand command) { impl_->take(std::move(command)); }
void Journal::finish(Slot chosen) { impl_->finish(chosen); }

}  // namespace synod::coordinator
