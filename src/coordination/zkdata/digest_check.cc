#include "coordination/zkdata/digest_check.h"

#include <algorithm>
#include <numeric>

namespace synod::zkdata {

bool DigestCheck::take(std::uint64_t told, std::uint64_t digest, const Errors& errors) {
  const std::uint64_t off = told - digest;
  if (off == 0) {
    carried_.clear();
    return true;
  }
  if (follows(off, {})) {
    return true;
  }
  const std::vector<std::uint64_t> made = errors();
  return std::any_of(made.begin(), made.end(),
                     [&](std::uint64_t one) { return follows(off, {one}); }) ||
         (made.size() > 1 && follows(off, made));
}

// Whether `off` is the sum of `more` and the last ones that are carried, however many.
bool DigestCheck::follows(std::uint64_t off, const std::vector<std::uint64_t>& more) {
  off -= std::accumulate(more.begin(), more.end(), std::uint64_t{0});
  auto first = carried_.end();
  while (off != 0 && first != carried_.begin()) {
    off -= *--first;
  }
  if (off != 0 || (more.empty() && first == carried_.end())) {
    return false;
  }
  carried_.erase(carried_.begin(), first);
  carried_.append_range(more);
  return true;
}

}  // namespace synod::zkdata
