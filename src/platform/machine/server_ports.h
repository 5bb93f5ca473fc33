// The addresses at which Synod's servers listen on this machine, so that agents do not open service
// ports of apps there.
//
// A server announces each address by the name of an abstract Unix socket. Like the port itself,
// that belongs to the network namespace and ends with the process. Anybody can make such a socket,
// so an announcement counts only if it comes from root, the reader's own user or the user "synod":
// otherwise a task could make an agent give up another app's port, and take it.
//
// Source   unix(7).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "platform/machine/posix/descriptor.h"
#include "platform/ports/address.h"

namespace synod::machine {

// How often an agent has to read the announcements, in milliseconds.
inline constexpr int server_ports_interval_ms = 1000;

class ServerPorts {
 public:
  // Announces them for the lifetime of this. If one is in use and an agent serves apps on this
  // machine, it waits a few seconds for the agent to close it. A host that is a name counts as all.
  ServerPorts(const std::string& role, const std::vector<ports::Address>& addresses);

 private:
  std::vector<Descriptor> sockets_;
};

// For agents.
class ServerPortsReader {
 public:
  ServerPortsReader();
  // The role of the server at each address.
  std::map<ports::Address, std::string> read();

 private:
  Descriptor presence_;
  std::map<std::string, bool> is_trusted_;  // by a socket's inode and name
};

}  // namespace synod::machine
