// The audit log: who changed what, a line for each change that was asked for.
//
//   session=0x100...  user=10.0.0.1,ann  ip=10.0.0.1  operation=create  znode=/a
//   znode_type=persistent  result=success          (on one line, a tab between each two)
//
// Source  Apache ZooKeeper 3.9.5: AuditHelper, AuditEvent.
// Purity  Functions of their arguments.
#pragma once

#include <string>
#include <vector>

#include "coordination/zkwire/records.h"
#include "coordination/znode/state.h"
#include "platform/base/bytes.h"

namespace synod::coordinator {

// Of a write that has its outcome; `op` is what the client sent. A multi that took effect has a
// line for each part, one that failed has one for all. None for the end of a session.
std::vector<std::string> audit_lines(zkwire::OpCode op, ByteView command,
                                     const znode::Outcome& outcome);

}  // namespace synod::coordinator
