// A damaged log: asking peers for what is missing, and giving others what they miss.
//
// Peers are asked one after the other, again and again, until the journal has all it needs. A peer
// that repairs its own log answers too: with what it can read.
//
// Threads  Confined to the engine's Lane.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "coordination/coordinator/messages/journal.h"
#include "coordination/coordinator/peer/messages.h"
#include "platform/base/ids.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::coordinator {

struct RepairOwner {
  std::function<void(JournalCommand)> journal;
  std::function<bool(NodeId, const peer::PeerMessage&)> send;
  // The one behind `last`, from the first again behind the last one; 0: there is none.
  std::function<NodeId(NodeId last)> next_peer;
  std::function<bool(NodeId)> is_peer;
  // A snapshot is on its way in: nothing else is asked for.
  std::function<bool()> receiving;
};

class Repair {
 public:
  Repair(ports::Lane& lane, RepairOwner owner) : lane_(lane), owner_(std::move(owner)) {}

  // ---- our own log
  // What is missing now. The first time: begin() follows.
  void need(RepairNeeds needs);
  void begin();
  // The log is whole again, or this server takes no part any more.
  void end();
  // "slots 5-9".
  std::string missing() const;
  const std::string& reason() const { return needs_->reason; }
  // Who this server is, if the damaged log still says it.
  std::pair<ClusterId, Incarnation> identity() const;
  void hear(const peer::RepairGive& m);

  // ---- others'
  void hear(NodeId from, const peer::RepairAsk& m);
  // False: the read was none of ours. `chosen`: known here.
  bool give(const LogRead& read, Slot chosen);

 private:
  void ask(bool same);
  void ask_later();

  ports::Lane& lane_;
  RepairOwner owner_;
  std::optional<RepairNeeds> needs_;  // while the own log is damaged
  bool asks_ = false;
  bool armed_ = false;
  NodeId asked_;                           // last
  std::size_t rounds_ = 0;                 // through all peers, without help
  std::map<std::uint64_t, NodeId> reads_;  // for others, by ticket
  std::uint64_t last_ticket_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::coordinator
