#include "platform/access/fair_share.h"

#include <algorithm>
#include <map>
#include <numeric>

namespace synod::access {

std::string_view share_of(std::string_view path) {
  path.remove_prefix(path.starts_with('/') ? 1 : 0);
  const std::size_t slash = path.find('/');
  return path.substr(0, slash == std::string_view::npos ? 0 : slash);
}

std::vector<std::size_t> surplus(const std::vector<std::string>& owners, std::size_t limit) {
  if (owners.size() <= limit) {
    return {};
  }
  std::map<std::string_view, std::size_t> counts;
  std::vector<std::size_t> held(owners.size());  // by its owner, once the older ones are gone
  for (std::size_t i = owners.size(); i-- > 0;) {
    held[i] = std::max(++counts[owners[i]], limit / 10);
  }
  std::vector<std::size_t> order(owners.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, [&held](auto a, auto b) { return held[a] > held[b]; });
  order.resize(owners.size() - limit);
  return order;
}

}  // namespace synod::access
