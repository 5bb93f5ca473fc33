// The writes of all sessions of one Edge at the engine: how many may be there at once, and whose
// turn it is to hand over more.
//
// A session has at most in_flight_max writes and in_flight_bytes_max there, but always one; all of
// them together at most as many as the totals say. While the total is reached, sessions take turns
// by bytes (deficit round robin).
//
// Source   Shreedhar, Varghese, "Efficient fair queueing using deficit round robin" (1995).
// Threads  Owned by an Edge, confined to its Lane.
#pragma once

#include <cstddef>
#include <utility>

#include "coordination/coordinator/edge/shares.h"
#include "coordination/coordinator/messages/edge.h"
#include "coordination/znode/watch_table.h"
#include "platform/base/fifo.h"
#include "platform/base/instant.h"
#include "platform/ports/lane.h"
#include "platform/ports/sender.h"

namespace synod::coordinator {

// One session's part.
struct WriteWindow {
  std::size_t in_flight = 0;  // writes at the engine
  std::size_t in_flight_bytes = 0;
  std::size_t allowance_bytes = 0;  // of its turns so far
  bool queues = false;              // for a turn
};

class WriteTurns {
 public:
  using ConnectionId = znode::Watcher;

  WriteTurns(ports::Lane& lane, ports::Sender<EdgeMessage> engine, EdgeIndex edge,
             const EdgeShareLimits& limits)
      : lane_(lane), engine_(std::move(engine)), edge_(edge), limits_(limits) {}

  Instant now() const { return lane_.now(); }
  // Hands it to the engine. False: that takes nothing now; nobody has a turn until resume().
  [[nodiscard]] bool submit(Submit message);
  // True if what was refused may be tried again.
  bool resume() { return std::exchange(refused_, false); }

  // Whether the next write of the size may go, as far as its own session goes.
  bool has_room(const WriteWindow& window, std::size_t size_bytes) const;
  bool full() const;
  void submitted(WriteWindow& window, std::size_t size_bytes);
  void done(WriteWindow& window, std::size_t size_bytes);
  // What the session has at the engine counts no more: it is to be submitted again, or has ended.
  void forget(WriteWindow& window);

  // Others wait already, or nobody may submit now: the session waits for its turn.
  bool must_queue() const { return full() || !turns_.empty(); }
  void queue(WriteWindow& window, ConnectionId connection);
  bool has_turn() const { return !turns_.empty() && !full() && !refused_; }
  // Precondition: has_turn(). Begins the turn, if the connection is still there; what is left
  // of its allowance stays if it queues again.
  ConnectionId next_turn();
  static void begin_turn(WriteWindow& window);

 private:
  ports::Lane& lane_;
  const ports::Sender<EdgeMessage> engine_;
  const EdgeIndex edge_;
  const EdgeShareLimits limits_;
  std::size_t in_flight_ = 0;
  std::size_t in_flight_bytes_ = 0;
  Fifo<ConnectionId> turns_;
  bool refused_ = false;
};

}  // namespace synod::coordinator
