#include "network/names/core/turns.h"

#include <algorithm>

#include "platform/base/check.h"
#include "platform/base/text/duration.h"

namespace synod::names::core {

std::size_t by_weight(const std::vector<const Instance*>& all, std::uint64_t number) {
  SYNOD_CHECK(!all.empty());
  std::uint64_t sum = 0;
  for (const Instance* one : all) {
    sum += one->weight;
  }
  if (sum == all.size() || sum == 0) {
    return number % all.size();
  }
  constexpr std::uint64_t spread = 0x9E3779B97F4A7C15;  // no two in a row are near each other
  std::uint64_t at = (number * spread >> 32) % sum;
  std::size_t i = 0;
  while (at >= all[i]->weight) {
    at -= all[i]->weight;
    ++i;
  }
  return i;
}

std::vector<const Instance*> serving(const Row& row) {
  std::vector<const Instance*> healthy;
  std::vector<const Instance*> sick;
  for (const auto& [id, instance] : row.instances) {
    if (instance.state == State::healthy) {
      healthy.push_back(&instance);
    } else if (instance.state == State::unhealthy) {
      sick.push_back(&instance);
    }
  }
  const auto panic = row.app.labels.find("discovery.panic");
  const bool takes_sick = panic != row.app.labels.end() && panic->second == "true";
  return healthy.empty() && takes_sick ? sick : healthy;
}

Duration wait_of(const App& app) {
  const auto label = app.labels.find("discovery.wait");
  if (label == app.labels.end()) {
    return {};
  }
  const auto wait = text::parse_duration(label->second, Duration::seconds(1));
  return std::min(wait.value_or(Duration()), Duration::seconds(3600));
}

}  // namespace synod::names::core
