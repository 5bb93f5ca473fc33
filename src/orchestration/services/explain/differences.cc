#include "orchestration/services/explain/differences.h"

#include <algorithm>

namespace synod::services {
namespace {

using Json = json::Value;

bool holds_objects(const Json& list) {
  return list.is_array() && !list.items().empty() &&
         std::all_of(list.items().begin(), list.items().end(),
                     [](const Json& item) { return item.is_object(); });
}

void compare(const std::string& path, const Json& before, const Json& after,
             std::vector<Difference>* found) {
  const auto below = [&path](const std::string& name) {
    return path.empty() ? name : path + "." + name;
  };
  if (before == after) {
    return;
  }
  if (after.is_object() && (before.is_object() || before.is_null())) {
    for (const auto& [name, value] : after.members()) {
      compare(below(name), before[name], value, found);
    }
    for (const auto& [name, value] : before.members()) {
      if (after.find(name) == nullptr && !value.is_null()) {
        found->push_back({below(name), value, Json()});
      }
    }
  } else if (holds_objects(before) && holds_objects(after) &&
             before.items().size() == after.items().size()) {
    for (std::size_t i = 0; i < after.items().size(); ++i) {
      compare(below(std::to_string(i)), before.items()[i], after.items()[i], found);
    }
  } else {
    found->push_back({path, before, after});
  }
}

}  // namespace

std::vector<Difference> differences(const Json& before, const Json& after) {
  std::vector<Difference> found;
  compare("", before, after, &found);
  return found;
}

}  // namespace synod::services
