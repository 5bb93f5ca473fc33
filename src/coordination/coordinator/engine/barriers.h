// Linearizable barriers: what is read behind one shows everything that was chosen before it was
// asked for.
//
// Those that gather in one turn share one round: the leader asks its core, another server asks the
// leader. Each is answered once this replica has applied what the round named.
//
// Threads  Confined to the engine's Lane.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <vector>

#include "coordination/coordinator/messages/edge.h"
#include "coordination/coordinator/peer/messages.h"
#include "platform/base/ids.h"
#include "platform/base/planted.h"

namespace synod::coordinator {

struct BarriersOwner {
  // A quorum round of the own core, which leads: ready() or failed() follows.
  std::function<void(std::uint64_t token)> read;
  std::function<bool(NodeId, const peer::PeerMessage&)> send;
  std::function<void(EdgeIndex, std::uint64_t ticket, bool ok)> answer;
};

class Barriers {
 public:
  explicit Barriers(BarriersOwner owner, PlantedBug planted = PlantedBug::none)
      : owner_(std::move(owner)), planted_(planted) {}

  void ask(const SyncRequest& m) { gathered_.push_back({m.edge, NodeId(), m.ticket}); }
  // Of this server, which leads.
  void ask(NodeId from, const peer::SyncAsk& m) { gathered_.push_back({0, from, m.ticket}); }
  // The end of a turn: one round for all that gathered. `leader` 0: none is known.
  void begin(bool leads, NodeId leader);
  void ready(std::uint64_t token, Slot slot);
  void failed(std::uint64_t token);
  void hear(const peer::SyncAnswer& m);
  // Whatever was asked of another leader, or through another connection, will not be answered.
  void lose();
  // Answers those whose slots are applied.
  void settle(Slot applied);
  // Those that are not answered yet.
  std::size_t pending() const;

 private:
  struct Waiter {
    EdgeIndex edge = 0;
    NodeId peer;  // 0: it is the edge's
    std::uint64_t ticket = 0;
  };
  struct Ready {
    Slot slot;
    std::vector<Waiter> waiters;
  };

  void refuse(const Waiter& waiter);
  std::vector<Waiter> take_asked(std::uint64_t token);

  BarriersOwner owner_;
  const PlantedBug planted_;
  std::vector<Waiter> gathered_;
  std::map<std::uint64_t, std::vector<Waiter>> asked_;  // by token
  std::deque<Ready> ready_;
  std::uint64_t last_token_ = 0;
};

}  // namespace synod::coordinator
