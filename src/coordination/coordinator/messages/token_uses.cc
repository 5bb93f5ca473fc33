#include "coordination/coordinator/messages/token_uses.h"

#include <algorithm>

namespace synod::coordinator {

void TokenUses::extend(const Bytes& signature, WallTime until, WallTime now) {
  std::int64_t& known = until_ms_[signature];
  by_expiry_.erase({known, signature});
  known = std::max(known, until.millis);
  by_expiry_.emplace(known, signature);
  while (!by_expiry_.empty() &&
         (by_expiry_.size() > tokens_max_ || by_expiry_.begin()->first <= now.millis)) {
    until_ms_.erase(by_expiry_.begin()->second);
    by_expiry_.erase(by_expiry_.begin());
  }
}

WallTime TokenUses::valid_until(const Bytes& signature) const {
  const auto found = until_ms_.find(signature);
  return WallTime{found == until_ms_.end() ? 0 : found->second};
}

}  // namespace synod::coordinator
