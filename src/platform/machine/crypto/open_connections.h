// The TLS connections of this process whose peer has shown a certificate. A handshake checks for
// revocation once, and a connection may last for months: these are checked again.
//
// Threads  Any: connections move between lanes.
// Memory   One entry for each connection.
#pragma once

#include <string>
#include <vector>

#include "platform/base/instant.h"

namespace synod::machine {

// Lists a connection for as long as it lives, which must end before the socket is closed.
class OpenConnection {
 public:
  // `authority_path`: the file that would list the certificate as revoked (revocations.h).
  OpenConnection(int socket, std::string authority_path, std::string name, WallTime issued);
  ~OpenConnection();
  OpenConnection(const OpenConnection&) = delete;
  OpenConnection& operator=(const OpenConnection&) = delete;

 private:
  const int socket_;
  const std::string authority_path_;
};

// Shuts down the sockets whose certificate is now revoked, and returns the names in these
// certificates. Their owners see a peer that has gone away.
std::vector<std::string> close_revoked_connections();

}  // namespace synod::machine
