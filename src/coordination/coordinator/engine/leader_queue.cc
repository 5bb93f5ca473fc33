#include "coordination/coordinator/engine/leader_queue.h"

#include <algorithm>
#include <iterator>

#include "coordination/znode/command.h"

namespace synod::coordinator {

void LeaderQueue::push(Instant now, Bytes command) {
  if (queue_.empty()) {
    queued_at_ = now;
  }
  queue_.push(std::move(command));
}

void LeaderQueue::note_origin(NodeId follower) {
  if (!std::ranges::contains(origins_, follower)) {
    origins_.push_back(follower);
  }
}

std::vector<Bytes> LeaderQueue::take(std::size_t commands_max, std::size_t bytes_max) {
  if (ahead_.empty()) {
    std::vector<Bytes> next = queue_.take(commands_max, bytes_max);
    if (std::none_of(next.begin(), next.end(), znode::is_reconfigure)) {
      return next;
    }
    ahead_.assign(std::make_move_iterator(next.begin()), std::make_move_iterator(next.end()));
  }
  std::vector<Bytes> out;
  while (!ahead_.empty() && !znode::is_reconfigure(ahead_.front())) {
    out.push_back(std::move(ahead_.front()));
    ahead_.pop_front();
  }
  return out;
}

Bytes LeaderQueue::take_reconfig() {
  Bytes command = std::move(ahead_.front());
  ahead_.pop_front();
  return command;
}

void LeaderQueue::proposed(Instant began, Slot slot, paxos::Lsn last_record,
                           std::size_t size_bytes) {
  unflushed_.emplace_back(slot, last_record);
  unapplied_.emplace_back(slot, size_bytes);
  unapplied_bytes_ += size_bytes;
  proposed_.emplace_back(slot, began);
}

std::optional<Duration> LeaderQueue::chosen(Instant now, Slot slot) {
  std::optional<Duration> took;
  while (!proposed_.empty() && proposed_.front().first <= slot) {
    if (proposed_.front().first == slot) {
      took = now - proposed_.front().second;
    }
    proposed_.pop_front();
  }
  return took;
}

void LeaderQueue::flushed(paxos::Lsn through) {
  while (!unflushed_.empty() && unflushed_.front().second <= through) {
    unflushed_.pop_front();
  }
}

bool LeaderQueue::applied(Slot through) {
  const bool waited = unapplied_bytes_ >= options_.unapplied_bytes_max && !empty();
  while (!unapplied_.empty() && unapplied_.front().first <= through) {
    unapplied_bytes_ -= unapplied_.front().second;
    unapplied_.pop_front();
  }
  return waited && unapplied_bytes_ < options_.unapplied_bytes_max;
}

void LeaderQueue::forget_proposals() {
  unflushed_.clear();
  unapplied_.clear();
  unapplied_bytes_ = 0;
}

void LeaderQueue::clear() {
  queue_.clear();
  ahead_.clear();
  origins_.clear();
  proposed_.clear();
  unapplied_.clear();
  unapplied_bytes_ = 0;
}

}  // namespace synod::coordinator
