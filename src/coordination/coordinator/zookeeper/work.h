// What a client's connection has only while something is under way: bytes that are no whole frame
// yet, requests without an answer, a handshake. Private to the door.
//
// Most of ten thousand connections are idle, and an idle one has none of this. The door lends the
// same few again and again: their buffers are there already, and in the processor's cache.
#pragma once

#include <cstdint>
#include <memory>

#include "coordination/coordinator/edge/session_writes.h"
#include "coordination/coordinator/edge/shares.h"
#include "coordination/coordinator/messages/early_reads.h"
#include "coordination/coordinator/quotas/holdings.h"
#include "coordination/zkwire/frame.h"
#include "platform/base/fifo.h"
#include "platform/base/ids.h"
#include "platform/base/instant.h"

namespace synod::coordinator {

struct EdgeWork {
  struct Pending {
    enum class Kind : std::uint8_t { ready, write, early, sync, synced, barred, deferred };
    Kind kind = Kind::ready;
    zkwire::RequestHeader header;
    Bytes
        payload;  // ready: the reply; early, deferred, barred: the request; sync, synced: the path
    std::uint64_t number = 0;    // write: its sequence; sync, barred: its ticket; early: its own
    std::size_t held_bytes = 0;  // of the request
    Instant since;
    bool close_after = false;
    std::vector<Holdings::Hold> growth;  // write: what it adds to namespaces with a quota
  };
  // A setWatches under way: a part of it in each turn, and nothing behind it meanwhile.
  struct Restore {
    std::int32_t xid = 0;
    zkwire::SetWatchesRequest request;
    std::size_t done = 0;  // watches
  };
  struct Opening {
    Bytes password;
    std::uint64_t nonce = 0;
    bool attaching = false;
    bool request_sent = false;
    Instant sent_at;
    bool mirrors_read_only = false;
  };

  explicit EdgeWork(std::size_t frame_size_bytes_max) : frames(frame_size_bytes_max) {}

  bool is_done() const {
    return pending.empty() && writes.empty() && frames.buffered() == 0 && restore == nullptr &&
           !writes.waits_for_turn() && late.empty() && !logs_in;
  }
  // For the next connection. Precondition: is_done().
  void renew() {
    opening = Opening();
    writes.renew();
  }

  zkwire::FrameReader frames;
  Opening opening;

  // The first one that is not ready, or the end.
  std::size_t first_open() {
    while (ready_ahead < pending.size() && pending[ready_ahead].kind == Pending::Kind::ready) {
      ++ready_ahead;
    }
    return ready_ahead;
  }

  Fifo<Pending> pending;
  std::size_t ready_ahead = 0;  // so many at the front are ready, or more
  EarlyReads gathered;          // behind the last write, for the next one
  std::uint64_t last_early = 0;
  std::uint64_t last_early_answered = 0;
  // Of the barrier that was asked for in this turn: whatever was read off the stream before the
  // turn began may share it. 0: none.
  std::uint64_t shared_ticket = 0;
  std::unique_ptr<Restore> restore;
  SessionWrites writes;
  EdgeShare share;
  bool logs_in = false;  // a login is worked on elsewhere: what stands behind it waits
  Bytes late;            // planted: events that wait behind the replies
};

}  // namespace synod::coordinator
