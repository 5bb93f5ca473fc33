#include "orchestration/agent/journal.h"

namespace synod::agent {

namespace {

constexpr Duration full_retry = Duration::seconds(1);
constexpr std::uint64_t compact_bytes_min = 1 << 20;
constexpr std::uint64_t compact_factor = 4;
constexpr Duration compact_retry = Duration::seconds(60);

}  // namespace

JournalWriter::JournalWriter(ports::Lane& lane, std::unique_ptr<storage::RecordJournal> journal,
                             JournalHandler handler)
    : lane_(lane), journal_(std::move(journal)), handler_(std::move(handler)) {
  flush_later();  // which also makes room
}

JournalWriter::~JournalWriter() { lane_.cancel(retry_timer_); }

void JournalWriter::append(std::uint64_t seq, Bytes record) {
  if (failed_) {
    return;
  }
  journal_->append(record);
  appended_ = seq;
  flush_later();
}

// Group commit without a timer: what other turns posted before this one runs is flushed with it.
void JournalWriter::flush_later() {
  if (!flush_posted_ && !stuck_) {
    flush_posted_ = true;
    lane_.after(Duration(), scope_.wrap([this] { flush(); }));
  }
}

void JournalWriter::flush() {
  flush_posted_ = false;
  if (failed_) {
    return;
  }
  if (const Status flushed = journal_->flush(); !flushed) {
    if (flushed.error().code != ErrorCode::full || journal_->fenced()) {
      return fail(flushed.error());
    }
    stuck_ = true;
    tell_full(true);
    return;
  }
  stuck_ = false;
  if (appended_ > told_) {
    told_ = appended_;
    handler_.durable(told_);
  }
  keep_room();
}

void JournalWriter::keep_room() {
  const Status kept = journal_->keep_room();
  if (!kept && journal_->fenced()) {
    return fail(kept.error());
  }
  tell_full(!kept);
}

void JournalWriter::tell_full(bool full) {
  if (full != full_) {
    full_ = full;
    handler_.full(full);
  }
  lane_.cancel(retry_timer_);
  if (full) {
    retry_timer_ = lane_.after(full_retry, scope_.wrap([this] { flush(); }));
  }
}

void JournalWriter::fail(const Error& error) {
  failed_ = true;
  handler_.failed(error);
}

void JournalWriter::compact(std::uint64_t seq, const std::vector<Bytes>& records) {
  if (failed_ || stuck_) {
    return;
  }
  if (const Status done = journal_->compact(records); !done) {
    // The old journal stands and goes on; there may be room another time.
    lane_.log().warning("agent", "the journal was not rewritten: {}", to_string(done.error()));
    compact_from_ = lane_.now() + compact_retry;
    if (journal_->fenced()) {
      fail(done.error());
    }
    return;
  }
  appended_ = seq;
  told_ = seq;
  handler_.durable(seq);
  keep_room();
}

bool JournalWriter::is_long() const {
  return lane_.now() >= compact_from_ && journal_->size_bytes() > compact_bytes_min &&
         journal_->size_bytes() > compact_factor * journal_->compacted_size_bytes();
}

}  // namespace synod::agent
