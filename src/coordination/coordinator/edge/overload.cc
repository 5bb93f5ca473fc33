// What an Edge does when its clients ask for more than it gets done: turns, pauses, cuts.
#include <utility>

#include "coordination/coordinator/edge/edge.h"

namespace synod::coordinator {
namespace {

constexpr Duration crowded_said_interval = Duration::seconds(10);

}  // namespace

// Connections whose writes wait hand them over in turn, while the engine takes any.
void Edge::take_turns() {
  while (write_turns_.has_turn()) {
    if (Client* connection = find(write_turns_.next_turn())) {
      connection->take_turn();
    }
  }
}

void Edge::wake_those_who_waited() {
  if (shares_.crowds() != crowds_) {
    crowds_ = shares_.crowds();
    if (turn_ - crowded_said_ >= crowded_said_interval) {
      crowded_said_ = turn_;
      lane_.log().warning("edge",
                          "overloaded: {} bytes of requests are queued; throttling the heaviest "
                          "clients until the queue shrinks",
                          shares_.held_bytes());
    }
  }
  if (shares_.settled()) {
    connections_.each([&](ConnectionId id, Client& connection) {
      if (connection.paused()) {
        make_ready(id);
      }
    });
  }
}

// Readers that do not read share what there is for output, too: the worst of them goes first.
void Edge::sweep_output() {
  std::size_t total = 0;
  connections_.each([&](ConnectionId, Client& connection) { total += connection.unread_bytes(); });
  while (total > options_.output_bytes_max) {
    Client* worst = nullptr;
    connections_.each([&](ConnectionId, Client& connection) {
      if (!connection.closing() &&
          (worst == nullptr || connection.unread_bytes() > worst->unread_bytes())) {
        worst = &connection;
      }
    });
    if (worst == nullptr) {
      return;
    }
    total -= worst->unread_bytes();
    worst->cut("the server is overloaded, and this client has the most queued data");
  }
}

}  // namespace synod::coordinator
