// Asks the agents whether their tunnels still have a removed node as a peer.
//
// Source   docs/formats/node-records.md.
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "platform/http/client.h"

namespace synod::nodes {

class PeerCheck {
 public:
  // With the address of an agent that has the peer; "": none has, of those that answer.
  using Done = std::function<void(const std::string& holder)>;

  PeerCheck(ports::Lane& lane, ports::Network& network, const ports::Tls& tls)
      : client_(lane, network, {.tls = tls}) {}

  void ask(const std::vector<ports::HostPort>& agents, const std::string& peer, Done done);

 private:
  struct Round {
    std::vector<std::unique_ptr<http::Call>> calls;
    std::size_t open = 0;
    std::string holder;
    Done done;
  };

  http::Client client_;
  std::list<Round> rounds_;
};

}  // namespace synod::nodes
