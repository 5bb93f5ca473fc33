#include "network/names/calls/traffic.h"

#include <algorithm>
#include "platform/access/fair_share.h"

namespace synod::names::calls {
namespace {

constexpr std::int64_t slot_ms = 10'000;
constexpr std::int64_t slots = 6;
constexpr std::int64_t resting_slots_max = 360;

std::int64_t slot_of(Instant now) { return now.millis() / slot_ms; }
std::size_t in_ring(std::int64_t slot) { return static_cast<std::size_t>(slot % slots); }

// The client chooses whom it calls, so the pair counts for its namespace, if it has one.
std::string share_of_pair(const Pair& pair) {
  return std::string(
      access::share_of(pair.from.empty() || pair.from == outside ? pair.to : pair.from));
}

}  // namespace

Numbers Traffic::Record::lately(Instant now) const {
  Numbers sum;
  for (std::int64_t slot = std::max<std::int64_t>(slot_of(now) - slots + 1, 0); slot <= newest_;
       ++slot) {
    sum += slots_[in_ring(slot)];
  }
  return sum;
}

bool Traffic::add(const Pair& pair, const Numbers& numbers, Instant now) {
  forget_one(now);
  if (!pairs_.contains(pair)) {
    const std::string share = share_of_pair(pair);
    const auto own = held_.find(share);
    if (!access::has_room(pairs_.size(), own == held_.end() ? 0 : own->second, pairs_max)) {
      return false;
    }
    ++held_[share];
  }
  Record& record = pairs_[pair];
  const std::int64_t slot = slot_of(now);
  for (std::int64_t passed = std::max(record.newest_, slot - slots) + 1; passed <= slot; ++passed) {
    record.slots_[in_ring(passed)] = {};
  }
  record.newest_ = slot;
  record.slots_[in_ring(slot)] += numbers;
  record.total_ += numbers;
  return true;
}

// One with each report: so no step walks them all.
void Traffic::forget_one(Instant now) {
  auto next = pairs_.upper_bound(swept_);
  next = next == pairs_.end() ? pairs_.begin() : next;
  if (next != pairs_.end()) {
    swept_ = next->first;
    if (slot_of(now) - next->second.newest_ > resting_slots_max) {
      if (const auto own = held_.find(share_of_pair(swept_)); --own->second == 0) {
        held_.erase(own);
      }
      pairs_.erase(next);
    }
  }
}

Duration Traffic::span(Instant now) const {
  return std::min(now - since_, now - Instant::from_millis((slot_of(now) - slots + 1) * slot_ms));
}

}  // namespace synod::names::calls
