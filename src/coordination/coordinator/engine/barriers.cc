#include "coordination/coordinator/engine/barriers.h"

#include <utility>

namespace synod::coordinator {

void Barriers::begin(bool leads, NodeId leader) {
  if (gathered_.empty()) {
    return;
  }
  std::vector<Waiter> waiters;
  waiters.swap(gathered_);
  const std::uint64_t token = ++last_token_;
  if (leads) {
    asked_.emplace(token, std::move(waiters));
    owner_.read(token);
  } else if (leader != NodeId() && owner_.send(leader, peer::SyncAsk{token})) {
    asked_.emplace(token, std::move(waiters));
  } else {
    for (const Waiter& waiter : waiters) {
      refuse(waiter);
    }
  }
}

void Barriers::refuse(const Waiter& waiter) {
  if (waiter.peer == NodeId()) {
    owner_.answer(waiter.edge, waiter.ticket, false);
  } else {
    owner_.send(waiter.peer, peer::SyncAnswer{waiter.ticket, false, Slot()});
  }
}

// None: the round was given up.
std::vector<Barriers::Waiter> Barriers::take_asked(std::uint64_t token) {
  auto it = asked_.find(token);
  if (it == asked_.end()) {
    return {};
  }
  std::vector<Waiter> waiters = std::move(it->second);
  asked_.erase(it);
  return waiters;
}

void Barriers::ready(std::uint64_t token, Slot slot) {
  Ready ready{slot, {}};
  for (const Waiter& waiter : take_asked(token)) {
    if (waiter.peer == NodeId()) {
      ready.waiters.push_back(waiter);
    } else {
      owner_.send(waiter.peer, peer::SyncAnswer{waiter.ticket, true, slot});
    }
  }
  if (!ready.waiters.empty()) {
    ready_.push_back(std::move(ready));
  }
}

void Barriers::failed(std::uint64_t token) {
  for (const Waiter& waiter : take_asked(token)) {
    refuse(waiter);
  }
}

void Barriers::hear(const peer::SyncAnswer& m) {
  if (m.ok) {
    ready(m.ticket, m.slot);
  } else {
    failed(m.ticket);
  }
}

// Other servers hear of the change of leader themselves.
void Barriers::lose() {
  std::map<std::uint64_t, std::vector<Waiter>> asked;
  asked.swap(asked_);
  for (const auto& [token, waiters] : asked) {
    for (const Waiter& waiter : waiters) {
      if (waiter.peer == NodeId()) {
        owner_.answer(waiter.edge, waiter.ticket, false);
      }
    }
  }
}

std::size_t Barriers::pending() const {
  std::size_t count = gathered_.size();
  for (const auto& [token, waiters] : asked_) {
    count += waiters.size();
  }
  for (const Ready& one : ready_) {
    count += one.waiters.size();
  }
  return count;
}

void Barriers::settle(Slot applied) {
  for (auto it = ready_.begin(); it != ready_.end();) {
    if (it->slot > applied && planted_ != PlantedBug::sync_not_awaited) {
      ++it;
      continue;
    }
    for (const Waiter& waiter : it->waiters) {
      owner_.answer(waiter.edge, waiter.ticket, true);
    }
    it = ready_.erase(it);
  }
}

}  // namespace synod::coordinator
