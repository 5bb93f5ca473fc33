// What an Edge does when its clients ask for more than it gets done: turns, pauses, cuts.
#include <algorithm>
#include <utility>

#include "coordination/coordinator/edge/edge.h"

namespace synod::coordinator {
namespace {

constexpr Duration crowded_said_interval = Duration::seconds(10);
// Of one connection, once all together have half of output_bytes_max.
constexpr std::size_t tight_unread_bytes = 32 << 10;
constexpr Duration full_output_poll = Duration::millis(5);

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

std::size_t Edge::unread_bytes_max() const {
  return unread_bytes_ < options_.output_bytes_max / 2
             ? options_.connection_buffer_bytes_max
             : std::min(options_.connection_buffer_bytes_max, tight_unread_bytes);
}

// Events and small replies never wait. At twice the budget there is no time to see who reads.
void Edge::count_output(std::size_t bytes) {
  output_since_ += bytes;
  if (output_since_ > options_.output_bytes_max / 4) {
    measure_output();
    if (unread_bytes_ - largest_unread_ > 2 * options_.output_bytes_max) {
      drop_largest(2 * options_.output_bytes_max, false);
    }
  }
}

void Edge::measure_output() {
  unread_bytes_ = largest_unread_ = output_since_ = 0;
  connections_.each([&](ConnectionId, Client& connection) {
    const std::size_t bytes = connection.unread_bytes();
    unread_bytes_ += bytes;
    largest_unread_ = std::max(largest_unread_, bytes);
  });
}

// Readers that do not read share what there is for output, too: the worst of them goes first.
void Edge::sweep_output() {
  measure_output();
  if (unread_bytes_ > options_.output_bytes_max) {
    drop_largest(options_.output_bytes_max / (long_readers_.empty() ? 1 : 4), true);
  }
  unread_at_sweep_.clear();
  if (unread_bytes_ > 0) {
    connections_.each([&](ConnectionId id, Client& connection) {
      if (const std::size_t bytes = connection.unread_bytes(); bytes > 0) {
        unread_at_sweep_[id] = bytes;
      }
    });
  }
}

void Edge::drop_largest(std::size_t tolerated_bytes, bool only_stalled) {
  std::vector<std::pair<std::size_t, Client*>> behind;
  connections_.each([&](ConnectionId id, Client& connection) {
    const std::size_t bytes = connection.unread_bytes();
    const auto before = unread_at_sweep_.find(id);
    if (only_stalled ? before != unread_at_sweep_.end() && bytes >= before->second : bytes > 0) {
      behind.emplace_back(bytes, &connection);
    }
  });
  std::ranges::stable_sort(behind, std::greater(), [](const auto& one) { return one.first; });
  for (const auto& [bytes, connection] : behind) {
    if (unread_bytes_ <= tolerated_bytes) {
      break;
    }
    unread_bytes_ -= bytes;
    if (!connection->closing()) {
      connection->cut("the server is overloaded, and this client has the most queued data");
    }
    // A stream that closes in order would keep its bytes for seconds.
    connection->on_closed({ErrorCode::closed, "overloaded"});
  }
  measure_output();
}

void Edge::note_long_write() {
  had_long_write_ = true;
  lane_.after(Duration(), scope_.wrap([this] { had_long_write_ = false; }));
}

bool Edge::take_long_turn(ConnectionId connection) {
  if (long_turn_ == connection) {
    long_turn_.reset();
    return true;
  }
  if (!std::ranges::contains(long_readers_, connection)) {
    long_readers_.push_back(connection);
    if (long_readers_.size() == 1) {
      lane_.after(Duration(), scope_.wrap([this] { give_long_turn(); }));
    }
  }
  return false;
}

void Edge::give_long_turn() {
  if (is_output_full()) {
    lane_.after(full_output_poll, scope_.wrap([this] {
      measure_output();
      give_long_turn();
    }));
    return;
  }
  const ConnectionId next = long_readers_.front();
  const Instant began = lane_.now();
  long_turn_ = next;
  long_readers_.front() = ConnectionId();  // holds the place until the pause is over
  make_ready(next);
  pump();
  long_turn_.reset();
  // A write takes several turns. With this pause it waits for one long read, not for one in each.
  lane_.after((lane_.now() - began) / 2, scope_.wrap([this] {
    long_readers_.pop_front();
    if (!long_readers_.empty()) {
      give_long_turn();
    }
  }));
}

}  // namespace synod::coordinator
