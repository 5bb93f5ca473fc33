// The root CA on a secure cluster's first node. Revocations end with their cluster, so a CA serves
// only one: a second cluster would accept every certificate of the first, also the revoked ones.
#pragma once

#include "platform/machine/crypto/authority.h"
#include "server/node/node_file.h"

namespace synod::cli {

inline constexpr int root_ca_days = 3650;

// The one that is there, or else a new one.
Result<machine::Identity> open_root_ca(const NodePaths& paths);
// The same, after that of an earlier cluster has been set aside.
Result<machine::Identity> root_ca_for_new_cluster(ports::Disk& disk, const NodePaths& paths);

// Called before the cluster can issue or revoke a certificate.
void mark_root_ca_used(ports::Disk& disk, const NodePaths& paths);
bool is_root_ca_marked(ports::Disk& disk, const NodePaths& paths);

}  // namespace synod::cli
