// Which container and TTL nodes are to go: the leader proposes it, apply looks again.
//
//   container  its last child has gone, or it is old and never had one
//   TTL node   it has no child, and nobody has written its data for so long
//
// All are looked at in passes that begin `interval` apart, some in each call: a leader with many of
// them serves meanwhile. What becomes empty by a removal goes in the next pass.
//
// Source  Apache ZooKeeper 3.10.0, org.apache.zookeeper.server.ContainerManager.
// Purity  Time is an argument.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "coordination/znode/state.h"
#include "platform/base/instant.h"

namespace synod::coordinator {

struct EmptyNodesOptions {
  Duration interval = Duration::seconds(60);
  std::uint32_t per_minute_max = 10'000;
  Duration never_used = Duration::seconds(300);  // 0: such containers stay
};

class EmptyNodes {
 public:
  explicit EmptyNodes(EmptyNodesOptions options) : options_(options) {}

  // A leadership begins: the first pass is due after one interval.
  void begin(Instant now);
  // Called a few times a second: paths of nodes to remove, at the pace of per_minute_max.
  std::vector<std::string> due(Instant now, WallTime wall, const znode::State& state);

 private:
  bool is_due(const znode::Node& node, WallTime wall) const;

  EmptyNodesOptions options_;
  Instant next_pass_;
  Instant last_call_;
  bool passing_ = false;
  std::string seen_;  // of this pass, the last path that was looked at
};

}  // namespace synod::coordinator
