// Two rules for tables that namespaces share. Neither rejects what a plain limit would accept.
//
// Source  docs/quotas.md, "What namespaces share".
// Purity  Functions of their arguments.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace synod::access {

// "shop" of "/shop/web" and "shop/web". Objects outside any namespace count as one, "".
std::string_view share_of(std::string_view path);

// A full table has a reserve of a fifth, for namespaces that hold less than a twentieth of it.
constexpr bool has_room(std::size_t all, std::size_t own, std::size_t limit) {
  return all < limit || (own < limit / 20 && all < limit + limit / 5);
}

// The indexes of the entries that a history drops to keep `limit`. `owners` has the namespace of
// each entry, the oldest first. The namespace that holds the most loses its oldest. If none holds
// more than a tenth, the oldest of all goes, so that a new entry is never the one to be dropped.
std::vector<std::size_t> surplus(const std::vector<std::string>& owners, std::size_t limit);

}  // namespace synod::access
