// Asks a server that has no ZooKeeper port how much of its log a backup must hold.
#pragma once

#include <optional>

#include "coordination/coordinator/config/zoo_config.h"
#include "server/session/session.h"

namespace synod::cli {

// A slot at or after that of every write acknowledged so far, by any member. Nothing if the server
// does not answer; `unreachable` if it has no quorum.
Result<std::optional<Slot>> ask_etcd_position(Session& session, const coordinator::EtcdKeys& etcd);

}  // namespace synod::cli
