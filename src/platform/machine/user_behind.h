// Whose program holds the other end of a connection, if that is on this machine.
//
// Source  sock_diag(7): one question names both addresses, and no privilege is needed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "platform/ports/stream.h"

namespace synod::machine {

// `socket`: ours, which `from` has reached; it may be closed by now. nullopt: that is no address,
// or one of another machine. Without a name: the program has let go, and nobody can tell any more.
std::optional<ports::UnixUser> user_behind(int socket, const ports::Address& from);

struct SocketOwner {
  std::uint32_t inode = 0;  // as /proc/PID/fd names it; 0: no program of this network holds one
  std::uint32_t user = 0;
  std::uint64_t cgroup = 0;  // the id of the cgroup v2 in which it was created; 0: not known
};
// Of the socket at `theirs` that is connected with `ours`.
SocketOwner owner_of_socket(const ports::Address& theirs, const ports::Address& ours);

// To which the route to an IPv4 address leads; "": none.
std::string interface_towards(const std::string& host);

// False on a kernel without tcp_diag, where no connection has a user.
bool can_identify_local_users();

}  // namespace synod::machine
