#include "network/names/core/balancer.h"

#include <algorithm>
#include <tuple>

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
    of_all_zones_ = candidates_;
    prefer(&candidates_, [this](const Instance* one) { return one->zone == zone_; });
  }
  const Instance* chosen =
      least_busy(*row, *candidates_[by_weight(candidates_, turns_[row->app.name][port]++)], now);
  if (const auto it = ejected_.find(chosen->id); it != ejected_.end() && now >= it->second.until) {
    it->second.on_trial_until = now + ejection_trial_time;
  }
  return chosen;
}

const Instance* Balancer::least_busy(const Row& row, const Instance& due, Instant now) {
  const Outliers::Load own = outliers_.load_of(row, due.id, now);
  if (!own.is_ejected && own.pending == 0) {
    return &due;
  }
  const auto& all = own.is_ejected && !zone_.empty() ? of_all_zones_ : candidates_;
  const Instance* best = &due;
  // One that fails is quick and so never busy, but must not attract the others' requests.
  auto least = std::tuple(own.is_ejected, false, false, own.pending);
  const std::uint64_t first = diversions_++;
  // A few suffice, and keep a choice among hundreds cheap.
  for (std::size_t i = 0; i < all.size() && (i < 8 || std::get<0>(least)); ++i) {
    const Instance* other = all[(first + i) % all.size()];
    const Outliers::Load load = outliers_.load_of(row, other->id, now);
    const bool is_remote = due.zone == zone_ && !zone_.empty() && other->zone != zone_;
    const auto rank = std::tuple(load.is_ejected, load.is_failing, is_remote, load.pending);
    if (other->trial == due.trial && other->weight == due.weight && rank < least) {
      least = rank;
      best = other;
    }
  }
  return best;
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
