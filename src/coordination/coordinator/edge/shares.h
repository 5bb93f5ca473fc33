// What the connections of one Edge hold together of requests that are not answered.
//
// Beyond held_bytes_max or requests_max, whoever holds more than its share of them is not read from
// until enough is answered: its client is slowed by its own socket and nobody else's. Nothing is
// dropped.
//
// Source   ZooKeeper's globalOutstandingLimit for the habit of not reading.
// Purity   Numbers only. Owned by an Edge, confined to its Lane.
#pragma once

#include <cstddef>
#include <cstdint>

namespace synod::coordinator {

// One connection's part.
struct EdgeShare {
  std::size_t held_bytes = 0;  // requests not answered
  std::size_t requests = 0;
};

// These and those of write_turns.h.
struct EdgeShareLimits {
  std::size_t held_bytes_max = 64U << 20;
  std::size_t requests_max = 0;  // 0: bytes alone count
  // At the engine, of one session.
  std::size_t in_flight_max = 256;
  std::size_t in_flight_bytes_max = 512U << 10;
  // Of all.
  std::size_t total_in_flight_max = 8192;
  std::size_t total_in_flight_bytes_max = 8U << 20;
};

class EdgeShares {
 public:
  explicit EdgeShares(const EdgeShareLimits& limits) : limits_(limits) {}

  void hold(EdgeShare& share, std::size_t size_bytes);
  void let_go(EdgeShare& share, std::size_t size_bytes);
  // The connection is read from no more for now: until an answer of its own, or settled().
  bool must_wait(const EdgeShare& share);
  // True once after too much was held, when a quarter of the limits is free again.
  bool settled();
  // How often too much was held.
  std::uint64_t crowds() const { return crowds_; }
  bool crowded() const { return too_many_bytes() || too_many_requests(); }
  std::size_t held_bytes() const { return held_bytes_; }

  // The connection has ended.
  void leave(EdgeShare& share);

 private:
  bool too_many_bytes() const;
  bool too_many_requests() const;

  const EdgeShareLimits limits_;
  std::size_t held_bytes_ = 0;
  std::size_t requests_ = 0;
  std::size_t holders_ = 0;  // connections that hold anything
  bool crowd_ = false;       // until settled()
  std::uint64_t crowds_ = 0;
};

}  // namespace synod::coordinator
