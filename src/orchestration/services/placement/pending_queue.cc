#include "orchestration/services/placement/pending_queue.h"

namespace synod::services::placement {

std::uint64_t PendingQueue::enqueue(const std::string& app, std::uint32_t priority) {
  if (priorities_.try_emplace(app, priority).second) {
    order_.insert({priority, app});
  }
  return ++last_number_;
}

void PendingQueue::set_priority(const std::string& app, std::uint32_t priority) {
  if (const auto found = priorities_.find(app); found != priorities_.end()) {
    order_.erase({found->second, app});
    order_.insert({priority, app});
    found->second = priority;
  }
}

void PendingQueue::remove(const std::string& app) {
  if (const auto found = priorities_.extract(app); !found.empty()) {
    order_.erase({found.mapped(), app});
  }
}

std::optional<PendingQueue::Position> PendingQueue::after(const Position& position) const {
  const auto next = order_.upper_bound(position);
  return next == order_.end() ? std::nullopt : std::optional(*next);
}

}  // namespace synod::services::placement
