// Quotas as ZooKeeper keeps them: for /a, a tool writes /zookeeper/quota/a/zookeeper_limits, and
// the data of .../zookeeper_stats say what is used.
//
// What is used is not stored: the tree counts nodes and bytes on the way up, and the text is made
// when somebody reads it. So no write costs more because of it, and replicas cannot differ in it.
//
// Source  Apache ZooKeeper 3.10: Quotas, StatsTrack, ZooKeeperServer.checkQuota.
// Purity  Pure. The cost is that of the path.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "coordination/zkwire/records.h"
#include "coordination/znode/tree.h"

namespace synod::znode {

inline constexpr std::string_view quota_folder = "/zookeeper/quota/";
inline constexpr std::string_view limits_name = "zookeeper_limits";
inline constexpr std::string_view usage_name = "zookeeper_stats";

// -1: none.
struct QuotaLimits {
  std::int64_t nodes = -1;
  std::int64_t bytes = -1;
  std::int64_t nodes_hard = -1;
  std::int64_t bytes_hard = -1;

  friend bool operator==(const QuotaLimits&, const QuotaLimits&) = default;
};

// The text count=N,bytes=N=;byteHardLimit=N;countHardLimit=N. Reading is total: what says nothing
// is passed over.
QuotaLimits parse_limits(ByteView text);
std::string to_string(const QuotaLimits& limits);

// False for data that a node of these names must not have, and for one that belongs to no path.
bool may_be_quota_text(std::string_view path, const zkwire::Buffer& data);

// True if reading this node tells what is used; then usage_text() is its data.
bool says_usage(std::string_view path);
Bytes usage_text(const Tree& tree, std::string_view usage_path);

struct QuotaExcess {
  bool hard = false;
  std::string text;  // empty: within the limits
};
// What comes of so much more at `path`, by the nearest quota at or above it.
QuotaExcess excess_of(const Tree& tree, std::string_view path, std::int64_t more_nodes,
                      std::int64_t more_bytes);

}  // namespace synod::znode
