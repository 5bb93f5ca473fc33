#include "coordination/coordinator/edge/write_turns.h"

#include <utility>

#include "platform/base/check.h"

namespace synod::coordinator {
namespace {

// What one turn adds to what a session may submit.
constexpr std::size_t turn_bytes = 64U << 10;

}  // namespace

bool WriteTurns::submit(Submit message) {
  message.edge = edge_;
  refused_ = !engine_.try_send(std::move(message));
  return !refused_;
}

bool WriteTurns::has_room(const WriteWindow& window, std::size_t size_bytes) const {
  return window.in_flight == 0 ||
         (window.in_flight < limits_.in_flight_max &&
          window.in_flight_bytes + size_bytes <= limits_.in_flight_bytes_max);
}

bool WriteTurns::full() const {
  return in_flight_ >= limits_.total_in_flight_max ||
         in_flight_bytes_ >= limits_.total_in_flight_bytes_max;
}

void WriteTurns::submitted(WriteWindow& window, std::size_t size_bytes) {
  ++window.in_flight;
  ++in_flight_;
  window.in_flight_bytes += size_bytes;
  in_flight_bytes_ += size_bytes;
}

void WriteTurns::done(WriteWindow& window, std::size_t size_bytes) {
  SYNOD_CHECK(window.in_flight > 0 && window.in_flight_bytes >= size_bytes);
  --window.in_flight;
  --in_flight_;
  window.in_flight_bytes -= size_bytes;
  in_flight_bytes_ -= size_bytes;
}

void WriteTurns::forget(WriteWindow& window) {
  in_flight_ -= window.in_flight;
  in_flight_bytes_ -= window.in_flight_bytes;
  window.in_flight = 0;
  window.in_flight_bytes = 0;
}

void WriteTurns::queue(WriteWindow& window, ConnectionId connection) {
  if (!std::exchange(window.queues, true)) {
    turns_.push_back(connection);
  }
}

WriteTurns::ConnectionId WriteTurns::next_turn() {
  const ConnectionId next = turns_.front();
  turns_.pop_front();
  return next;
}

void WriteTurns::begin_turn(WriteWindow& window) {
  window.queues = false;
  window.allowance_bytes += turn_bytes;
}

}  // namespace synod::coordinator
