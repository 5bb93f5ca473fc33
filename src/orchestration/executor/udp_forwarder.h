// UDP ports of this machine that lead into a container. Each client gets a socket of its own
// towards the container, by which the replies find their way back.
//
// Bounds   Idle flows expire, and the longest idle one gives way to a new one.
// Threads  Confined to its Lane.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "platform/ports/datagrams.h"
#include "platform/ports/lane.h"

namespace synod::executor {

class UdpForwarder {
 public:
  UdpForwarder(ports::Lane& lane, ports::DatagramNetwork& network, std::size_t flows_max = 512);
  ~UdpForwarder();
  UdpForwarder(const UdpForwarder&) = delete;
  UdpForwarder& operator=(const UdpForwarder&) = delete;

  // Every datagram to `at` is one to `to`.
  Status forward(const ports::Address& at, const ports::Address& to);

 private:
  using Key = std::pair<std::size_t, ports::Address>;  // the listener's index, and the client
  struct Flow {
    Key key;
    std::unique_ptr<ports::Datagrams> socket;
    Instant used;
  };
  using Flows = std::list<Flow>;  // the longest idle first

  void relay(const Key& key, const ports::Address& to, ByteView message);
  Flows::iterator open(const Key& key, const ports::Address& to);
  void touch(Flows::iterator flow);
  void close_oldest();
  void expire();

  ports::Lane& lane_;
  ports::DatagramNetwork& network_;
  const std::size_t flows_max_;
  std::vector<std::unique_ptr<ports::Datagrams>> listeners_;
  Flows flows_;
  std::map<Key, Flows::iterator> by_key_;
  ports::TimerId timer_;
};

}  // namespace synod::executor
