#include "orchestration/agent/runner/start_line.h"

#include <algorithm>

namespace synod::agent {

StartLine::StartLine(ports::Lane& lane, std::size_t places)
    : lane_(lane), places_(std::max<std::size_t>(places, 1)) {}

void StartLine::enter(const core::ContainerId& container, std::function<void()> begin) {
  numbers_[container] = ++last_;
  waiting_[last_] = Waiting{container, std::move(begin)};
  advance();
}

bool StartLine::leave(const core::ContainerId& container) {
  const auto number = numbers_.find(container);
  if (number == numbers_.end()) {
    return false;
  }
  const bool had_not_begun = waiting_.erase(number->second) > 0;
  starting_.erase(number->second);
  numbers_.erase(number);
  advance();
  return had_not_begun;
}

void StartLine::advance() {
  while (!waiting_.empty() && starting_.size() < places_) {
    auto next = waiting_.extract(waiting_.begin());
    const core::ContainerId container = next.mapped().container;
    starting_[next.key()] = container;
    lane_.after(place_time, scope_.wrap([this, container, number = next.key()] {
      // Not one that has left and come again.
      if (const auto it = numbers_.find(container); it != numbers_.end() && it->second == number) {
        leave(container);
      }
    }));
    next.mapped().begin();
  }
}

}  // namespace synod::agent
