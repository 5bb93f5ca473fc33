// The messages between master and agent (internal.proto), and the protocol they belong to.
#pragma once

#include <cstdint>

#include "orchestration/mesos/internal.pb.h"
#include "orchestration/mesos/v1.h"

namespace synod::mesos {

// Protocol versions that this build speaks; two sides use the lower of their newest ones, which
// must not be below the other's oldest.
inline constexpr std::uint32_t internal_protocol = 4;
inline constexpr std::uint32_t internal_protocol_oldest = 4;

inline constexpr char agent_path[] = "/synod/v1/agent";
// Where agents ask for the values of secrets, and the header that tells which version it is.
inline constexpr char agent_secrets_path[] = "/synod/v1/agent/secrets";
inline constexpr char secret_version_header[] = "X-Synod-Secret-At";
// By which a master that passes on an operator's call shows the agent who it is: the id of the
// stream between the two.
inline constexpr char master_stream_header[] = "Synod-Master-Stream";

}  // namespace synod::mesos
