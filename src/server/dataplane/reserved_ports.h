// The addresses that an agent leaves to Synod's own servers: those that are announced on its
// machine (platform/machine/server_ports.h), and those that were until lately, since their servers
// may be restarting. A file keeps them over a restart of the agent, or of the machine.
//
// Threads  Confined to one Lane.
#pragma once

#include <map>
#include <string>

#include "platform/base/instant.h"
#include "platform/base/log.h"
#include "platform/machine/server_ports.h"
#include "platform/ports/disk.h"

namespace synod::cli {

class ReservedPorts {
 public:
  ReservedPorts(ports::Disk& disk, Log& log, std::string file, Instant now);

  // Reads the announcements. The role of the server at each address.
  std::map<ports::Address, std::string> refresh(Instant now);

 private:
  struct Seen {
    std::string role;
    Instant at;
  };

  ports::Disk& disk_;
  Log& log_;
  const std::string file_;
  machine::ServerPortsReader reader_;
  std::map<ports::Address, Seen> seen_;
  std::string written_;
};

}  // namespace synod::cli
