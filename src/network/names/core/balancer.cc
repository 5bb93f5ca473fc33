#include "network/names/core/balancer.h"

#include <algorithm>
#include <vector>

#include "network/names/core/turns.h"

namespace synod::names::core {
namespace {

constexpr Duration ejection_time = Duration::seconds(2);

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
  std::vector<const Instance*> all = serving(*row);
  std::erase_if(all, [&](const Instance* one) {
    return one->address.empty() || port >= one->ports.size() || tried.contains(one->id);
  });
  if (all.empty()) {
    return nullptr;
  }
  std::erase_if(ejected_until_, [now](const auto& one) { return one.second <= now; });
  prefer(&all, [this](const Instance* one) { return !ejected_until_.contains(one->id); });
  if (!zone_.empty()) {
    prefer(&all, [this](const Instance* one) { return one->zone == zone_; });
  }
  return all[by_weight(all, turns_[row->app.name][port]++)];
}

void Balancer::eject(const std::string& id, Instant now) {
  ejected_until_[id] = now + ejection_time;
}

}  // namespace synod::names::core
