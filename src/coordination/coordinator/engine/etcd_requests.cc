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

}  // namespace synod::coordinator
