// A znode's numbers as ZooKeeper keeps them in snapshots, and what it adds to the tree's digest.
//
// Source  Apache ZooKeeper 3.9: StatPersisted, DigestCalculator.
// Purity  Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "platform/base/bytes.h"

namespace synod::zkdata {

struct NodeNumbers {
  std::int64_t czxid = 0;
  std::int64_t mzxid = 0;
  std::int64_t ctime = 0;  // ms since 1970
  std::int64_t mtime = 0;
  std::int32_t version = 0;
  std::int32_t cversion = 0;  // children ever created
  std::int32_t aversion = 0;
  std::int64_t owner = 0;  // session, container or TTL
  std::int64_t pzxid = 0;
};

// The tree's digest is the sum of these. `path` is "/" for the root; 0 below /zookeeper, where each
// server has something of its own.
std::uint32_t digest_of(std::string_view path, const std::optional<ByteView>& data,
                        const NodeNumbers& numbers);

}  // namespace synod::zkdata
