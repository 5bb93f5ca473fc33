// An agent's HTTP server answers with the table that its data plane follows.
//
// Between them lies a Unix socket, which only root and their own user can reach.
//
// Threads  Window: the Lane of the server that shows it. WindowServer: that of the Directory.
#pragma once

#include <string>

#include "network/names/api.h"
#include "network/names/directory.h"
#include "platform/http/proxy_relay.h"
#include "platform/http/router.h"
#include "platform/http/server.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"

namespace synod::names {

class WindowServer {
 public:
  // `own_name`: host:port of the server that shows it.
  WindowServer(ports::Lane& lane, ports::Network& network, Directory& directory,
               std::string own_name);

  Status start(const std::string& socket_path) { return server_.listen({socket_path, 0}); }

 private:
  Api api_;
  http::Router router_;
  http::Server server_;
};

class Window {
 public:
  Window(ports::Lane& lane, ports::Network& network, std::string socket_path)
      : relay_(lane, network), at_{std::move(socket_path), 0} {}

  void serve(http::Router& router);

 private:
  http::Relay relay_;
  const ports::HostPort at_;
};

}  // namespace synod::names
