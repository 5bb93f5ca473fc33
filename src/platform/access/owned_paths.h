// Entries of the limit `host_paths` whose files are handed over to the namespace's users.
//
// Source  docs/decisions/agent.md.
// Purity  Functions of their arguments.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace synod::access {

inline constexpr std::string_view owned_mark = ":own";

// Those that have the mark, without it.
inline std::vector<std::string> owned_paths(const std::vector<std::string>& host_paths) {
  std::vector<std::string> paths;
  for (const std::string& entry : host_paths) {
    if (entry.ends_with(owned_mark)) {
      paths.push_back(entry.substr(0, entry.size() - owned_mark.size()));
    }
  }
  return paths;
}

// Without ":ro" or ":own".
inline std::string_view path_in(std::string_view entry) {
  const bool has_mark = entry.ends_with(":ro") || entry.ends_with(owned_mark);
  return has_mark ? entry.substr(0, entry.rfind(':')) : entry;
}

}  // namespace synod::access
