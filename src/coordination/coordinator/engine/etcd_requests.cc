// What the edges of etcd's API ask of the engine besides writes and barriers.
#include "coordination/coordinator/engine/engine.h"

namespace synod::coordinator {

void Engine::take(const TokenUsed& m) {
  const ports::WriteHold hold(shared_.gate);
  shared_.token_uses.extend(m.signature, m.valid_until, lane_.wall());
}

}  // namespace synod::coordinator
