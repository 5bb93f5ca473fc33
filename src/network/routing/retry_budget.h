// Retries may add a fifth to the requests of the last ten seconds, or ten each second.
#pragma once

#include <array>
#include <cstdint>

#include "platform/base/instant.h"

namespace synod::routing {

class RetryBudget {
 public:
  void count_request(Instant now) { ++slot_at(now).requests; }

  bool take_retry(Instant now) {
    Slot& current = slot_at(now);
    std::int64_t balance = 0;
    for (const Slot& slot : slots_) {
      balance +=
          current.second - slot.second < std::ssize(slots_) ? slot.requests - 5 * slot.retries : 0;
    }
    const bool is_allowed = current.retries < 10 || balance >= 5;
    current.retries += is_allowed ? 1 : 0;
    return is_allowed;
  }

 private:
  struct Slot {
    std::int64_t second = 0;
    std::int64_t requests = 0;
    std::int64_t retries = 0;
  };

  Slot& slot_at(Instant now) {
    const std::int64_t second = (now - Instant()).millis() / 1000;
    Slot& slot = slots_[static_cast<std::size_t>(second) % slots_.size()];
    if (slot.second != second) {
      slot = {second};
    }
    return slot;
  }

  std::array<Slot, 10> slots_;
};

}  // namespace synod::routing
