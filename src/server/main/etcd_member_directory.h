// DATA_DIR/member of `synod etcd`. etcd keeps everything there, so its runbooks remove that
// directory to empty a member, and replace it to restore a snapshot
// (docs/decisions/client-apis.md).
//
//   follow_member_directory(...);   // before anything else reads the data directory
//   mark_member_directory(...);     // then write etcd.zoo.cfg with member_directory_line
//
// Nothing is deleted: a previous state moves to DATA_DIR/set-aside-ID. A start that is interrupted
// is completed by the next one.
#pragma once

#include <string>
#include <vector>

#include "platform/ports/disk.h"
#include "server/etcd/peers.h"

namespace synod::cli {

// Releases up to 0.6.0 have no member/, and write etcd.zoo.cfg without this line.
inline constexpr const char* member_directory_line = "# Removing member/ empties this member.\n";

// `initial`: what the flags say.
Status follow_member_directory(ports::Disk& disk, const std::string& directory,
                               const EtcdPeers& initial, std::vector<std::string>& warnings);
Status mark_member_directory(ports::Disk& disk, const std::string& directory);

}  // namespace synod::cli
