// A container's Docker socket. Its executor holds it, so it lasts as long as the container, and
// relays each request to the data plane under the name of its app.
//
// Threads  Confined to its Lane.
#pragma once

#include <memory>
#include <string>

#include "platform/http/proxy_relay.h"
#include "platform/http/server.h"
#include "platform/machine/posix/descriptor.h"

namespace synod::cli {

class DockerSocket {
 public:
  DockerSocket(ports::Lane& lane, ports::Network& network, std::string app);

  Status open(const std::string& bundle);

 private:
  ports::Lane& lane_;
  ports::Network& network_;
  const std::string app_;
  // Sockets are named through these, because their paths may be too long.
  machine::Descriptor own_directory_;
  machine::Descriptor work_dir_;
  http::Relay relay_;
  http::Server server_;
  std::unique_ptr<ports::Listener> listener_;
};

}  // namespace synod::cli
