// The Unix socket at which executors may speak with their agent, besides its port.
//
// Executors run as any user, so everybody may connect. Elsewhere who comes by a socket owns the
// server (platform/ports/socket_path.h); here they are taken for a program that calls the loopback
// address, and have what that would have.
//
// Source   Mesos 1.11, slave/slave.cpp: the two paths that are served.
// Threads  Confined to the main Lane.
#pragma once

#include <memory>
#include <string>

#include "platform/http/router.h"
#include "platform/http/server.h"

namespace synod::agent {

class ExecutorSocket {
 public:
  // `routes`, of the agent's port, must outlive it.
  ExecutorSocket(ports::Lane& lane, ports::Network& network, const http::Router& routes);

  // In the place of whatever has that name, and for our own user alone until it is opened.
  Status listen(const std::string& path);

 private:
  ports::Lane& lane_;
  ports::Network& network_;
  http::Server server_;
  std::unique_ptr<ports::Listener> listener_;
};

}  // namespace synod::agent
