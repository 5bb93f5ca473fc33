// What the edges of etcd's API ask of the engine besides writes and barriers.
#include "coordination/coordinator/engine/engine.h"

namespace synod::coordinator {

void Engine::take(const TokenUsed& m) {
  const ports::WriteHold hold(shared_.gate);
  shared_.token_uses.extend(m.signature, m.valid_until, lane_.wall());
}

void Engine::take(const MoveLeader& m) {
  if (links_ != nullptr && links_->up(m.successor) &&
      core_->is_caught_up(lane_.now(), m.successor)) {
    step(paxos::HandOver{lane_.now(), m.successor});
  }
}

void Engine::take(CallsCounted&& m) {
  const ports::WriteHold hold(shared_.gate);
  shared_.etcd_metrics.edges[m.edge] = std::move(m.counts);
}

void Engine::count_for_peer(NodeId peer, std::optional<Duration> round_trip) {
  if (shared_.inboxes.empty() || !shared_.inboxes.back().of_keys) {
    return;
  }
  const ports::WriteHold hold(shared_.gate);
  PeerMetrics& metrics = shared_.etcd_metrics.peers[peer];
  if (round_trip.has_value()) {
    metrics.round_trips.add(*round_trip);
  } else {
    ++metrics.failures;
  }
}

}  // namespace synod::coordinator
