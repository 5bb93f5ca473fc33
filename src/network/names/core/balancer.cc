#include "network/names/core/balancer.h"

#include <algorithm>

#include "network/names/core/turns.h"

namespace synod::names::core {
namespace {

struct EjectionBackoff {
  Duration first;
  std::int64_t factor = 1;
  Duration max;
};
constexpr EjectionBackoff after_refusal{Duration::millis(500), 2, Duration::seconds(4)};
// One lost packet looks like silence too, so the first time is short.
constexpr EjectionBackoff after_silence{Duration::seconds(2), 8, Duration::seconds(30)};
constexpr Duration ejection_trial_time = Duration::seconds(1);
constexpr Duration ejection_forgotten_after = Duration::seconds(120);

// Only those for which it holds; all, if it holds for none.
template <typename Holds>
void prefer(std::vector<const Instance*>* all, const Holds& holds) {
  if (std::any_of(all->begin(), all->end(), holds)) {
    std::erase_if(*all, [&holds](const Instance* one) { return !holds(one); });
  }
}

}  // namespace

const Instance* Balancer::next(const Row* row, std::size_t port, const std::set<std::string>& tried,
                               Instant now) {
  if (row == nullptr) {
    return nullptr;
  }
  candidates_.clear();
  for (const auto& [id, instance] : row->instances) {
    if (instance.state == State::healthy) {
      candidates_.push_back(&instance);
    }
  }
  if (candidates_.empty()) {
    candidates_ = serving(*row);
  }
  std::erase_if(candidates_, [&](const Instance* one) {
    return one->address.empty() || port >= one->ports.size() || tried.contains(one->id);
  });
  if (candidates_.empty()) {
    return nullptr;
  }
  if (!ejected_.empty()) {
    prefer(&candidates_, [&](const Instance* one) { return !is_ejected(one->id, now); });
  }
  if (!zone_.empty()) {
    prefer(&candidates_, [this](const Instance* one) { return one->zone == zone_; });
  }
  const Instance* chosen = candidates_[by_weight(candidates_, turns_[row->app.name][port]++)];
  if (const auto it = ejected_.find(chosen->id); it != ejected_.end() && now >= it->second.until) {
    it->second.on_trial_until = now + ejection_trial_time;
  }
  return chosen;
}

bool Balancer::is_ejected(const std::string& id, Instant now) const {
  const auto it = ejected_.find(id);
  return it != ejected_.end() && now < std::max(it->second.until, it->second.on_trial_until);
}

void Balancer::eject(const std::string& id, Instant now, DialFailure failure) {
  const EjectionBackoff& backoff = failure == DialFailure::silent ? after_silence : after_refusal;
  Duration length = backoff.first;
  if (const auto it = ejected_.find(id); it != ejected_.end() && it->second.failure == failure) {
    if (now < it->second.until) {
      return;  // calls that were under way together count once
    }
    length = std::min(it->second.length * backoff.factor, backoff.max);
  }
  ejected_[id] = {failure, length, now + length, now};
  std::erase_if(ejected_, [now](const auto& one) {
    return one.second.until + ejection_forgotten_after < now;
  });
}

}  // namespace synod::names::core
