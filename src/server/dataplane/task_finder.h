// Which of an agent's tasks has opened a connection, by the kernel's word and the agent's records.
// Nothing that a task can set counts, such as its environment.
//
//   in a network of its own    the route to its address leads into that network
//   in the machine's network   the socket was created in the task's cgroup v2, or below it
//   there, without such one    the socket's holder descends from the task's executor, or shares
//                              that executor's own mount namespace, as a daemon does
//
// Source   proc(5), sock_diag(7), open_by_handle_at(2); docs/formats/secrets.md.
// Threads  Any; in the last case it blocks while it searches /proc.
#pragma once

#include <string>

#include "network/dataplane/coordinator_relay.h"
#include "platform/ports/address.h"

namespace synod::cli {

// `identities`: the agent's directory of them. `to`: as the caller dialled it.
dataplane::CoordinatorRelayOptions::Task task_behind(const std::string& identities,
                                                     const ports::Address& from,
                                                     const ports::Address& to);

}  // namespace synod::cli
