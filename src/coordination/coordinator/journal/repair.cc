// The journal while its log is damaged: it answers peers' reads, takes what they give, and opens
// the log when it is whole again.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "coordination/coordinator/journal/journal_impl.h"
#include "platform/ports/entropy.h"

namespace synod::coordinator {
namespace {

constexpr std::size_t scrub_piece_size_bytes = 128 << 10;
constexpr std::int64_t scrub_round_intervals_min = 10;

}  // namespace

Status Journal::Impl::begin_repair(const std::string& what) {
  if (repaired_) {
    return Error{ErrorCode::corrupt,
                 what + "; it was repaired just now: the disk cannot be trusted"};
  }
  lane_.log().error("journal", "{}", what);
  SYNOD_TRY_ASSIGN(repair_, LogRepair::begin(disk_, options_.log_directory, *snapshots_));
  return {};
}

void Journal::Impl::step_repair(bool helped) {
  if (auto needs = repair_->needs()) {
    needs->helped = helped;
    report(std::move(*needs));
    return;
  }
  if (Status done = repair_->finish(lane_.entropy().next()); !done) {
    fail(with_context("the log cannot be repaired", done.error()));
    return;
  }
  lane_.log().warning("journal", "the log is repaired; the damaged files are kept in {}.damaged-*",
                      options_.log_directory);
  repair_.reset();
  repaired_ = true;
  lock_.reset();
  open();
}

void Journal::Impl::take_repair(JournalCommand command) {
  if (auto* slots = std::get_if<RepairSlots>(&command)) {
    auto helped = repair_->take(*slots);
    helped ? step_repair(*helped) : fail(helped.error());
  } else if (auto* read = std::get_if<ReadLog>(&command)) {
    report(read_for_peer(*read));
  } else if (std::holds_alternative<ReadSnapshotFile>(command) ||
             std::holds_alternative<BeginReceive>(command) ||
             std::holds_alternative<ReceivePart>(command) ||
             std::holds_alternative<FinishReceive>(command)) {
    low_.push_back(std::move(command));
    low_later();
  } else {
    early_.push_back(std::move(command));
  }
}

LogRead Journal::Impl::read_for_peer(const ReadLog& read) {
  LogRead answer;
  answer.ticket = read.ticket;
  answer.log_first = repair_->first();
  const auto newest = snapshots_->latest();
  answer.snapshot = newest.has_value() ? newest->id.slot : Slot();
  auto slots = repair_->read(read.from, read.through, read.size_bytes_max, answer.before_chain);
  if (slots && !slots->empty()) {
    answer.slots = std::move(slots).value();
  } else {
    answer.error = slots ? Error{ErrorCode::not_found, "not readable here"} : slots.error();
  }
  return answer;
}

// --- scrubbing: rot is found before it is needed, while others still hold what it took

// Evenly over the interval: writes wait for each piece.
void Journal::Impl::scrub_later() {
  if (std::exchange(scrub_armed_, true)) {
    return;
  }
  const auto pieces = std::max<std::size_t>(options_.scrub_size_bytes / scrub_piece_size_bytes, 1);
  const Duration wait = options_.scrub_interval / static_cast<std::int64_t>(pieces + 1);
  lane_.after(wait, scope_.wrap([this, pieces] {
    scrub_armed_ = false;
    if (failed_ || log_ == nullptr) {
      return;
    }
    if (++scrubs_ % (pieces + 1) == 0) {
      scrub_snapshots();
    } else {
      scrub_log(std::min(options_.scrub_size_bytes, scrub_piece_size_bytes));
    }
    watch_room();
    scrub_later();
  }));
}

void Journal::Impl::scrub_log(std::size_t size_bytes) {
  if (scrub_at_.generation == 0) {
    if (lane_.now() < next_scrub_round_) {
      return;  // a small log is not read again all the time
    }
    next_scrub_round_ = lane_.now() + options_.scrub_interval * scrub_round_intervals_min;
  }
  const auto found = log_->scrub_step(scrub_at_, size_bytes);
  if (found && found->has_value()) {
    const storage::Damage& d = **found;
    say_rot(fmt::format("{}/{} at {}: {}", options_.log_directory, d.file, d.offset, d.reason));
  } else if (!found) {
    say_rot(
        fmt::format("{} cannot be read back: {}", options_.log_directory, found.error().message));
  }
}

// One chunk; the next older snapshot when one is through, and then the newest again.
void Journal::Impl::scrub_snapshots() {
  if (scrub_reader_ == nullptr) {
    for (const storage::SnapshotRef& ref : snapshots_->all()) {
      if (scrubbed_.value() == 0 || ref.id.slot < scrubbed_) {
        scrubbed_ = ref.id.slot;
        auto reader = snapshots_->read(ref.id.slot, true);
        if (reader) {
          scrub_reader_ = std::move(reader).value();
        } else if (reader.error().code == ErrorCode::corrupt) {
          say_rot(reader.error().message);
        }
        return;
      }
    }
    scrubbed_ = Slot();
    return;
  }
  const auto size = scrub_reader_->check_next();
  const auto all = snapshots_->all();
  const bool kept = std::any_of(all.begin(), all.end(), [this](const storage::SnapshotRef& ref) {
    return ref.id.slot == scrubbed_;
  });
  if (!size && kept) {  // an old one may have been removed meanwhile
    say_rot(fmt::format("snapshot of slot {}: {}", scrubbed_.value(), size.error().message));
    if (size.error().code == ErrorCode::corrupt) {
      static_cast<void>(snapshots_->set_aside(scrubbed_));
    }
  }
  if (!size || *size == 0) {
    scrub_reader_.reset();
  }
}

void Journal::Impl::say_rot(std::string what) {
  if (what != rot_) {
    rot_ = what;
    lane_.log().error("journal", "corrupted on disk: {}", what);
    report(RotFound{std::move(what)});
  }
}

}  // namespace synod::coordinator
