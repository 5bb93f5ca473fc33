// Until when tokens of etcd's users remain valid at this server because they were used here.
//
// Memory  Bounded: when it is full, the token that expires first loses its extension.
#pragma once

#include <map>
#include <set>
#include <utility>

#include "platform/base/bytes.h"
#include "platform/base/instant.h"

namespace synod::coordinator {

class TokenUses {
 public:
  explicit TokenUses(std::size_t tokens_max = 100'000) : tokens_max_(tokens_max) {}

  void extend(const Bytes& signature, WallTime until, WallTime now);
  // The epoch if it was never extended.
  WallTime valid_until(const Bytes& signature) const;

 private:
  std::size_t tokens_max_;
  std::map<Bytes, std::int64_t> until_ms_;
  std::set<std::pair<std::int64_t, Bytes>> by_expiry_;
};

}  // namespace synod::coordinator
