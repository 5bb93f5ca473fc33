#include "coordination/coordinator/edge/session_writes.h"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace synod::coordinator {
namespace {

// A gap names what is wanted once for each write that was too early: answered once in this time.
constexpr Duration gap_quiet = Duration::millis(20);

}  // namespace

void SessionWrites::add(Write write, Instant now) {
  if (writes_.empty()) {
    submitted_at_ = now;
  }
  writes_.push_back(std::move(write));
}

// --- to the engine

void SessionWrites::submit(WriteTurns& turns, const Writer& writer) {
  if (writes_.empty() || window_.queues) {
    return;
  }
  std::size_t all = SIZE_MAX;
  if (turns.must_queue() || submit_some(turns, writer, all)) {
    turns.queue(window_, writer.connection);
  }
}

void SessionWrites::take_turn(WriteTurns& turns, const Writer& writer) {
  WriteTurns::begin_turn(window_);
  if (submit_some(turns, writer, window_.allowance_bytes)) {
    turns.queue(window_, writer.connection);
  } else {
    window_.allowance_bytes = 0;
  }
}

// So many at the front have nothing before them that must be answered first.
std::size_t SessionWrites::due() const {
  return blocks_.empty()
             ? writes_.size()
             : static_cast<std::size_t>(blocks_.front().value() - writes_.front().sequence.value());
}

// As many as the session may and the allowance suffices for. True if another one waits for a turn
// only.
bool SessionWrites::submit_some(WriteTurns& turns, const Writer& writer,
                                std::size_t& allowance_bytes) {
  if (writes_.empty()) {
    return false;
  }
  const Sequence first = writes_.front().sequence;
  std::size_t at =
      submitted_ < first ? 0 : static_cast<std::size_t>(submitted_.value() - first.value() + 1);
  const std::size_t end = due();
  for (; at < end && turns.has_room(window_, writes_[at].command.size()); ++at) {
    const Write& write = writes_[at];
    if (turns.full() || write.command.size() > allowance_bytes) {
      return true;
    }
    if (!turns.submit({.session = writer.session,
                       .generation = writer.generation,
                       .sequence = write.sequence,
                       .command = write.command,
                       .reads = write.reads})) {
      return false;  // goes on after resume()
    }
    allowance_bytes -= write.command.size();
    turns.submitted(window_, write.command.size());
    submitted_ = write.sequence;
    submitted_at_ = turns.now();
  }
  return false;
}

// --- from the log

SessionWrites::Decision SessionWrites::decide(const Applied& item, WriteTurns& turns,
                                              const Writer& writer) {
  using Kind = znode::Outcome::Kind;
  const Sequence first = writes_.front().sequence;
  switch (item.outcome.kind) {
    case Kind::applied: return {item.sequence == first, nullptr};
    case Kind::moved: return {false, "the session has moved or ended"};
    case Kind::repeat:
      // Its outcome lies inside a snapshot.
      return {false, item.sequence >= first ? "the outcome of a write is lost" : nullptr};
    case Kind::gap:
      if (item.outcome.wanted < first) {
        return {false, "the log expects a write that was already answered"};
      }
      if (turns.now() - submitted_at_ >= gap_quiet || submitted_ < item.outcome.wanted) {
        forget_behind(Sequence(item.outcome.wanted.value() - 1), turns);
        submit(turns, writer);
      }
      return {};
    case Kind::stale:
    case Kind::ignored: return {};
  }
  return {};
}

void SessionWrites::pop_first(WriteTurns& turns) {
  if (writes_.front().sequence <= submitted_) {
    turns.done(window_, writes_.front().command.size());
  }
  writes_.pop_front();
  patience_ = patience_min;
  submitted_at_ = turns.now();
}

// --- when the way to the engine or the connection ends

void SessionWrites::forget_behind(Sequence last, WriteTurns& turns) {
  turns.forget(window_);
  submitted_ = last;
  for (std::size_t i = 0; i < writes_.size() && writes_[i].sequence <= last; ++i) {
    turns.submitted(window_, writes_[i].command.size());
  }
}

bool SessionWrites::lost_patience(Instant now, WriteTurns& turns) {
  if (window_.in_flight == 0 || now - submitted_at_ <= patience_) {
    return false;
  }
  patience_ = std::min(patience_ * 2, patience_max);
  forget_behind(Sequence(), turns);
  return true;
}

void SessionWrites::leave(WriteTurns& turns) {
  turns.forget(window_);
  window_ = {};
}

void SessionWrites::renew() {
  submitted_ = Sequence();
  patience_ = patience_min;
}

}  // namespace synod::coordinator
