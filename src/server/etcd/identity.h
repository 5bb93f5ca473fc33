// Which member a server of `synod etcd` is, and who the others are. The first that applies:
//
// 1. The members have been changed through the API: the file etcd.members in the data directory.
// 2. It has data: the flags, unless they would give it another ID; then those of its last start.
// 3. It is empty: what the running members say. If there are none, the flags.
//
// In the first two cases a newer list of the running members replaces the own one for this run.
#pragma once

#include <string>

#include "platform/ports/disk.h"
#include "server/etcd/peers.h"

namespace synod::cli {

// `initial` is what the flags say. Errors: closed, if a signal came while it asked the others.
Result<EtcdPeers> settle_etcd_peers(ports::Disk& disk, EtcdSettings& settings, EtcdPeers initial);

// Keeps the text of the setting "config" if it is newer than the file. False: it is newer and does
// not list `self`, which has been removed.
Result<bool> store_etcd_members(ports::Disk& disk, const std::string& directory, NodeId self,
                                const std::string& config_text);

}  // namespace synod::cli
