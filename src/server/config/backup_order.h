// What `synod cluster backup` and a master that serves it agree on.
//
// Source  docs/formats/cluster-backup.md.
#pragma once

#include <string>
#include <string_view>

#include "platform/access/digest.h"

namespace synod::cli {

inline constexpr char backup_route[] = "/synod/v1/backup";
// Beside the access control records: when the last backup was made.
inline constexpr char last_backup_node[] = "backup";
// With this JSON in its environment, the command writes the backup to standard output.
inline constexpr char backup_order_variable[] = "SYNOD_BACKUP_ORDER";

// Shows that the caller knows the login of the cluster state, without sending it.
inline std::string backup_proof(std::string_view login, std::string_view zxid) {
  return access::to_hex(access::hmac_sha256(login, "backup proof\n" + std::string(zxid)));
}

}  // namespace synod::cli
