// unreachableStrategy.replaceAfterSeconds: tasks on a silent node count as lost before the master's
// timeout, if other nodes cannot reach its machine either.
#pragma once

#include "orchestration/controllers/replication/node_links.h"
#include "orchestration/controllers/replication/users.h"
#include "orchestration/services/forecast/snapshot.h"

namespace synod::services::replicas {

class SilentNodes {
 public:
  explicit SilentNodes(const NodeLinks& links) : links_(links) {}

  // `nodes`: from which further witnesses are taken; may be null.
  void review(const Users& apps, const forecast::Snapshot* nodes, Instant now, Polls* polls,
              Events* events);
  // The master still offers it.
  bool is_lost(const std::string& agent) const { return lost_until_.contains(agent); }

 private:
  bool is_confirmed(const std::string& agent, Polls* polls) const;

  const NodeLinks& links_;
  std::map<std::string, std::string> addresses_;
  std::map<std::string, Instant> lost_until_;
};

}  // namespace synod::services::replicas
