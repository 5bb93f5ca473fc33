// One client's connection, as its Edge sees it: whatever protocol it speaks.
//
// The Edge owns it, tells it what the log decided, and gives it turns. A door makes it
// (Edge::accept), and it calls back by the part of Edge that is "for clients".
//
// Threads  Confined to the Lane of its Edge.
#pragma once

#include <cstddef>
#include <cstdint>

#include "coordination/coordinator/edge/client_facts.h"
#include "coordination/coordinator/messages/edge.h"
#include "coordination/znode/state.h"
#include "platform/base/bytes.h"
#include "platform/base/ids.h"
#include "platform/base/instant.h"
#include "platform/ports/stream.h"

namespace synod::coordinator {

// It hears its own stream: one table of virtual functions for both, as there are many thousand.
class Client : public ports::StreamHandler {
 public:
  // --- turns
  virtual void start() = 0;
  virtual void run() = 0;
  // The next part of what Edge::run_later() was asked for.
  virtual void go_on() = 0;
  // Hands gathered output to the stream.
  virtual void flush() = 0;
  virtual void flush_events() = 0;  // unless flush() is still to come
  virtual void submit_more() = 0;
  // Its turn to submit has come.
  virtual void take_turn() = 0;
  virtual void sweep(Instant now, bool serving_lost) = 0;

  // --- what the inbox brings
  virtual void opened(const znode::Outcome& outcome) = 0;
  // The log's word about one of its writes.
  virtual void decided(const Applied& item) = 0;
  virtual void answered(ReadsAnswered& item) = 0;
  virtual void synced(const Synced& item) = 0;
  virtual void changed(const znode::SessionEffect& effect) = 0;
  // An event, if its identities may see it. `frame` is the event as zkwire has it, made once for
  // all receivers.
  virtual void deliver(const znode::Trigger& trigger, const Bytes& frame) = 0;
  // Everything unanswered is to be submitted again.
  virtual void path_renewed() = 0;

  // --- its end
  // Sends what is gathered, then closes.
  virtual void close(const char* why) = 0;
  // The same of a client that others suffer from: into the log.
  virtual void cut(const char* why) = 0;

  // --- how it is
  virtual bool closing() const = 0;
  virtual bool is_open() const = 0;
  // Served without a quorum: the log has not heard of it, so it has no generation.
  virtual bool reads_only() const = 0;
  virtual bool paused() const = 0;
  virtual bool at_work() const = 0;
  virtual bool has_unanswered_writes() const = 0;
  virtual SessionId session() const = 0;
  virtual Generation generation() const = 0;
  virtual const ports::Address& address() const = 0;
  // 0: its session is not being opened.
  virtual std::uint64_t nonce() const = 0;
  virtual std::size_t outstanding() const = 0;
  // Not taken by the client.
  virtual std::size_t unread_bytes() const = 0;
  virtual ClientFacts facts(Instant now, WallTime wall) const = 0;
  virtual void reset_facts() = 0;  // counts and latencies
};

}  // namespace synod::coordinator
