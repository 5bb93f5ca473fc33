#include "cli/apps/rollback_notice.h"

#include <fmt/format.h>

#include <set>

namespace synod::cli {

std::string rollback_notice(const json::Value& current, const json::Value& target,
                            const json::Value& version) {
  std::set<std::string> fields;
  for (const json::Value* definition : {&current, &target}) {
    for (const auto& [name, value] : definition->members()) {
      const bool is_told_apart = name == "instances" || name == "version" || name == "versionInfo";
      if (!is_told_apart && !(current[name] == target[name])) {
        fields.insert(name);
      }
    }
  }
  const std::int64_t from = current["instances"].as_int();
  const std::int64_t to = version["rollback_instances"].as_int();
  const std::string count = from != to  ? fmt::format("instances {} -> {}", from, to)
                            : from == 0 ? "it stays stopped"
                                        : fmt::format("instances stay at {}", from);
  return fmt::format("rolling back to version {}: {}{}", version["number"].as_int(),
                     fields.empty() ? "" : fmt::format("changes {}; ", fmt::join(fields, ", ")),
                     count);
}

}  // namespace synod::cli
