// A transaction log as ZooKeeper writes it, and DataTree::replay() reads.
//
// Source  Apache ZooKeeper 3.9: FileTxnLog.
// Purity  Pure.
#pragma once

#include "platform/base/bytes.h"

namespace synod::zkdata {

Bytes log_header();
void append_entry(ByteView transaction, Bytes& log);

}  // namespace synod::zkdata
