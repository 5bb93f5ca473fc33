// Sends the candidates of an election that nobody reaches to the end of its queue.
#pragma once

#include <set>
#include <string>

#include "orchestration/operations/znode_store.h"
#include "platform/base/log.h"

namespace synod::nodes {

struct Requeue {
  std::string path;                     // of the candidates
  std::set<std::string> isolated = {};  // hosts
  std::set<std::string> reached = {};
};

// Removes each isolated candidate that stands before one that is reached, so it does not repeat
// itself. The candidate's server exits, and stands again after its restart. Failures are ignored.
void requeue(const operations::LeaderSession& session, Log& log, const Requeue& order);

}  // namespace synod::nodes
