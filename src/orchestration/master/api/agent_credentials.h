// Agents that are admitted without a node credential, because they were before it was required.
//
// Source   docs/tls.md, docs/decisions/security.md.
// Threads  plain functions of what does not change.
#pragma once

#include <vector>

#include "orchestration/master/views/notices.h"

namespace synod::master {

// With certificates always. Without them once access control is on, unless a join token says
// who is an agent.
bool needs_node_credential(const Options& options, const access::Book* book);

std::vector<Notice> agent_credential_notices(const NoticeFacts& facts);

}  // namespace synod::master
