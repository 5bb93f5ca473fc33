// What gathered for the leader, here or there, and the leader's own batches that are under way.
//
// A command waits while `batches_unflushed_max` batches wait for their flush, or while more than
// `unapplied_bytes_max` is not applied yet, and then leaves with everything that gathered: group
// commit without timers. A reconfig leaves alone: nothing is taken past it.
//
// Threads  Confined to the engine's Lane.
// Memory   Bounded by queue_bytes_max; what is under way behind it by unapplied_bytes_max.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "coordination/coordinator/engine/fair_queue.h"
#include "coordination/paxos/events.h"
#include "platform/base/bytes.h"
#include "platform/base/ids.h"
#include "platform/base/instant.h"

namespace synod::coordinator {

struct LeaderQueueOptions {
  std::size_t batch_size_bytes = 1 << 20;
  std::size_t batch_commands_max = 4096;
  std::size_t batches_unflushed_max = 2;
  std::size_t queue_bytes_max = 64U << 20;
  // Proposed here and not applied yet: above it commands wait where their order can still be
  // chosen (fair_queue.h). One batch may pass it.
  std::size_t unapplied_bytes_max = 4U << 20;
};

class LeaderQueue {
 public:
  explicit LeaderQueue(LeaderQueueOptions options, PlantedBug planted = PlantedBug::none)
      : options_(options), queue_(planted) {}

  // ---- what gathered
  bool empty() const { return ahead_.empty() && queue_.empty(); }
  bool has_room(std::size_t size_bytes) const {
    return queue_.size_bytes() + size_bytes <= options_.queue_bytes_max;
  }
  // Precondition: has_room().
  void push(Instant now, Bytes command);
  // That follower has forwarded some of what gathered.
  void note_origin(NodeId follower);
  // For the batch that was just taken: the followers whose commands may be in it.
  std::vector<NodeId> take_origins() { return empty() ? std::exchange(origins_, {}) : origins_; }
  // What goes next, up to a reconfig. Nothing: that is the very next.
  std::vector<Bytes> take(std::size_t commands_max, std::size_t bytes_max);
  std::vector<Bytes> take_batch() {
    return take(options_.batch_commands_max, options_.batch_size_bytes);
  }
  // The reconfig that take() stopped at.
  const Bytes& reconfig() const { return ahead_.front(); }
  Bytes take_reconfig();
  // In its place.
  void put_back(Bytes command) { ahead_.push_front(std::move(command)); }

  // ---- own batches under way
  bool may_propose() const {
    return unflushed_.size() < options_.batches_unflushed_max &&
           unapplied_bytes_ < options_.unapplied_bytes_max;
  }
  // For how long the first command of the next batch has waited. The next ones wait from now on.
  Duration waited(Instant now) { return now - std::exchange(queued_at_, now); }
  void proposed(Instant began, Slot slot, paxos::Lsn last_record, std::size_t size_bytes);
  // How long ago the slot was proposed here, if it was.
  std::optional<Duration> chosen(Instant now, Slot slot);
  void flushed(paxos::Lsn through);
  bool is_unflushed(Slot slot) const {
    return !unflushed_.empty() && unflushed_.front().first <= slot;
  }
  // True if commands waited for what is applied now.
  bool applied(Slot through);
  // Another leadership of our own begins: nothing of it waits for a flush.
  void forget_flushes() { unflushed_.clear(); }
  // What was proposed is lost.
  void forget_proposals();
  // The leader is another one: the edges send again what was on its way to the last.
  void clear();

 private:
  const LeaderQueueOptions options_;
  FairQueue queue_;
  std::deque<Bytes> ahead_;                        // of queue_: begins with a reconfig, or is empty
  Instant queued_at_;                              // the first of queue_
  std::deque<std::pair<Slot, Instant>> proposed_;  // not known as chosen
  std::deque<std::pair<Slot, paxos::Lsn>> unflushed_;   // last records of own batches
  std::deque<std::pair<Slot, std::size_t>> unapplied_;  // own batches and their bytes
  std::size_t unapplied_bytes_ = 0;
  std::vector<NodeId> origins_;  // since the queue was empty
};

}  // namespace synod::coordinator
