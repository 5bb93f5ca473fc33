// What snapshots and logs of ZooKeeper have in common. Private to zkdata.
//
// Source  Apache ZooKeeper 3.9: FileSnap, FileTxnLog, FileHeader, SnapStream.
#pragma once

#include <cstdint>

#include "platform/base/bytes.h"

namespace synod::zkdata {

inline constexpr std::int32_t snapshot_magic = 0x5a4b534e;  // "ZKSN"
inline constexpr std::int32_t log_magic = 0x5a4b4c47;       // "ZKLG"
inline constexpr std::int32_t file_version = 2;
inline constexpr std::int64_t snapshot_dbid = -1;
inline constexpr std::int32_t digest_version = 2;
// The list {world:anyone:all}, which is in no table.
inline constexpr std::int64_t open_acl_id = -1;
inline constexpr char end_of_part[] = "/";
inline constexpr char end_of_entry = 'B';

// Adler32 of all that went before (1 at the beginning) and these bytes.
std::uint32_t checksum_after(std::uint32_t before, ByteView bytes);

}  // namespace synod::zkdata
