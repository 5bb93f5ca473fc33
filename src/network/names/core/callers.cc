#include "network/names/core/callers.h"

#include <algorithm>

#include "platform/base/text/strings.h"

namespace synod::names::core {

std::optional<std::vector<std::string>> admitted_callers(const App& app) {
  const auto label = app.labels.find("discovery.callers");
  if (label == app.labels.end()) {
    return std::nullopt;
  }
  std::vector<std::string> callers;
  for (std::string_view one : text::fields(label->second, ",")) {
    one.remove_prefix(std::min(one.find_first_not_of(" /"), one.size()));
    one = one.substr(0, one.find_last_not_of(" *") + 1);
    if (!one.empty()) {
      callers.emplace_back(one);
    }
  }
  return callers;
}

}  // namespace synod::names::core
