// Ports of this machine that lead into a container: connections are taken here and passed on.
//
// For the clients that no DNAT rule serves (mapped_ports.h). The container sees this machine as the
// client.
//
// Threads  Confined to its Lane.
// Memory   Two Streams a connection; who reads slowly slows the other side down.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "platform/base/result.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::executor {

class Forwarder {
 public:
  Forwarder(ports::Lane& lane, ports::Network& network);
  ~Forwarder();
  Forwarder(const Forwarder&) = delete;
  Forwarder& operator=(const Forwarder&) = delete;

  // Every connection to `at` is one to `to`.
  Status forward(const ports::Address& at, const ports::Address& to);
  // Where it listens, in the order of the calls.
  std::vector<ports::Address> listening() const;

 private:
  class Connection;

  void accept(std::unique_ptr<ports::Stream> stream, const ports::Address& to);

  ports::Lane& lane_;
  ports::Network& network_;
  std::vector<std::unique_ptr<ports::Listener>> listeners_;
  std::vector<std::unique_ptr<Connection>> connections_;
  ports::Scope scope_;
};

}  // namespace synod::executor
