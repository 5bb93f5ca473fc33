#include "network/names/core/turns.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <string_view>

#include "platform/base/check.h"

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
  const std::string& text = label->second;
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const std::string_view unit(end, static_cast<std::size_t>(text.data() + text.size() - end));
  const std::int64_t ms = unit == "ms"                  ? 1
                          : unit == "s" || unit.empty() ? 1000
                          : unit == "m"                 ? 60'000
                                                        : 0;
  constexpr std::int64_t most_ms = 3'600'000;
  return error != std::errc() || number < 0 || number > most_ms
             ? Duration()
             : Duration::millis(std::min(number * ms, most_ms));
}

}  // namespace synod::names::core
