#include "network/ingress/instances.h"

#include <algorithm>
#include <vector>

#include "network/names/core/turns.h"

namespace synod::ingress {
namespace {

using names::core::Instance;

constexpr Duration left_alone_for = Duration::seconds(2);

// Only those for which it holds; all, if it holds for none.
template <typename Holds>
void prefer(std::vector<const Instance*>* all, const Holds& holds) {
  if (std::any_of(all->begin(), all->end(), holds)) {
    std::erase_if(*all, [&holds](const Instance* one) { return !holds(one); });
  }
}

}  // namespace

std::optional<Chosen> Instances::next(const std::string& app, std::size_t port,
                                      const std::set<std::string>& tried, Instant now) {
  const names::core::Row* row = directory_.table().find(app);
  std::vector<const Instance*> all;
  if (row != nullptr) {
    all = names::core::serving(*row);
  }
  std::erase_if(all, [&](const Instance* one) {
    return one->address.empty() || port >= one->ports.size() || tried.contains(one->id);
  });
  if (all.empty()) {
    return std::nullopt;
  }
  std::erase_if(left_alone_, [now](const auto& one) { return one.second <= now; });
  prefer(&all, [this](const Instance* one) { return !left_alone_.contains(one->id); });
  if (!zone_.empty()) {
    prefer(&all, [this](const Instance* one) { return one->zone == zone_; });
  }
  const Instance& one = *all[names::core::by_weight(all, turns_[app]++)];
  return Chosen{one.id, {one.address, static_cast<std::uint16_t>(one.ports[port])}, one.trial};
}

void Instances::refused(const std::string& id, Instant now) {
  left_alone_[id] = now + left_alone_for;
}

}  // namespace synod::ingress
