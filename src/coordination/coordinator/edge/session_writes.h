// A session's writes, from the request that was read to the outcome that answers it.
//
//   add        taken, numbered by the connection; kept here until it is answered
//   submit     handed to the engine, in windows and turns (write_turns.h)
//   decide     what the log says of one of them: mostly the outcome of the first
//   pop_first  answered
//
// Invariants  I1  they are submitted and answered in order, each until its outcome is known.
//             I2  one behind a request that it must not pass (block) is not submitted before that
//                 is answered: a read must not see what its own session wrote behind it.
// Threads     Owned by a connection, confined to its Lane.
#pragma once

#include <cstddef>

#include "coordination/coordinator/edge/write_turns.h"
#include "coordination/coordinator/messages/edge.h"
#include "coordination/zkwire/records.h"
#include "platform/base/bytes.h"
#include "platform/base/fifo.h"
#include "platform/base/ids.h"
#include "platform/base/instant.h"

namespace synod::coordinator {

class SessionWrites {
 public:
  struct Write {
    Sequence sequence;
    zkwire::OpCode op = zkwire::OpCode::error;
    Bytes command;
    SharedEarlyReads reads;  // answered just before it is applied
  };
  // Whose they are.
  struct Writer {
    WriteTurns::ConnectionId connection;
    SessionId session;
    Generation generation;
  };
  struct Decision {
    bool of_first = false;         // the outcome is that of the first one
    const char* broken = nullptr;  // why no order can be kept any more
  };

  bool empty() const { return writes_.empty(); }
  // Precondition: not empty().
  const Write& first() const { return writes_.front(); }
  bool waits_for_turn() const { return window_.queues; }

  void add(Write write, Instant now);
  // Writes from number `next` on wait until the request before them is answered: unblock().
  void block(Sequence next) { blocks_.push_back(next); }
  void unblock() { blocks_.pop_front(); }

  // As many as may go now; the others when it is the session's turn.
  void submit(WriteTurns& turns, const Writer& writer);
  void take_turn(WriteTurns& turns, const Writer& writer);

  // Precondition: not empty(), and the item is of this session and generation.
  Decision decide(const Applied& item, WriteTurns& turns, const Writer& writer);
  void pop_first(WriteTurns& turns);

  // Those behind `last` are to be submitted again; the others are still on their way.
  void forget_behind(Sequence last, WriteTurns& turns);
  // True if no outcome has come for so long that all are to be submitted again.
  bool lost_patience(Instant now, WriteTurns& turns);
  // The connection has ended.
  void leave(WriteTurns& turns);
  // For the next session. Precondition: empty() and !waits_for_turn().
  void renew();

 private:
  std::size_t due() const;
  bool submit_some(WriteTurns& turns, const Writer& writer, std::size_t& allowance_bytes);

  // Unanswered ones are submitted again after this, twice as long each time.
  static constexpr Duration patience_min = Duration::seconds(1);
  static constexpr Duration patience_max = Duration::seconds(8);

  Fifo<Write> writes_;     // unanswered, by sequence
  Fifo<Sequence> blocks_;  // the first write behind each request that none may pass
  WriteWindow window_;
  Sequence submitted_;  // the last one that the engine was given since the way to it is what it is
  Instant submitted_at_;
  Duration patience_ = patience_min;
};

}  // namespace synod::coordinator
