// What a server of another Lane tells of names, shown by this one: an agent's HTTP server answers
// with the table that its names::Node follows.
//
// Between them lies a connection on loopback; who asks there shows a word that nobody else knows.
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

  Status start() { return server_.listen({"127.0.0.1", 0}); }
  ports::Address address() const { return server_.address(); }
  const std::string& word() const { return word_; }

 private:
  const std::string word_;
  Api api_;
  http::Router router_;
  http::Server server_;
};

class Window {
 public:
  Window(ports::Lane& lane, ports::Network& network, const ports::Address& at, std::string word)
      : relay_(lane, network), at_{at.host, at.port}, word_(std::move(word)) {}

  void serve(http::Router& router);

 private:
  http::Relay relay_;
  const ports::HostPort at_;
  const std::string word_;
};

}  // namespace synod::names
