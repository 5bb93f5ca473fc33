// Why this server does not serve, in words for people: mntr, `synod status`, the log.
//
// Threads  Confined to the engine's Lane.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "coordination/coordinator/messages/journal.h"
#include "coordination/coordinator/messages/shared.h"
#include "coordination/paxos/core.h"
#include "platform/ports/lane.h"

namespace synod::coordinator {

// Borrowed for one call.
struct OutageFacts {
  NodeId self;
  const std::vector<paxos::Member>& configured;
  const paxos::Core& core;
  const paxos::RoleChanged& role;
  const std::optional<LostLog>& lost;
  bool alone = false;  // it knows of no other server
  std::function<bool(NodeId)> is_connected;
  bool only_joins = false;  // its ensemble is known to exist
};

std::string outage_reason(const OutageFacts& facts);
// With the command that recovers from what is left.
std::string lost_log_reason(const LostLog& lost, NodeId self,
                            const std::vector<paxos::Member>& configured, bool alone);

// Logs an outage that lasts, each change of its reason, and its end.
class OutageLog {
 public:
  explicit OutageLog(ports::Lane& lane) : lane_(lane), served_at_(lane.now()) {}

  void note(const ClusterView& view);

 private:
  ports::Lane& lane_;
  std::string logged_;  // since a leader was known
  Instant served_at_;
};

}  // namespace synod::coordinator
