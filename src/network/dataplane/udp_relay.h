// Datagrams to apps, and their replies. A flow, which is one caller's address at one port, stays
// with its instance while that is ready.
//
// Bounds   A socket for each flow. Idle flows expire, and the longest idle one gives way to a new
// one. Threads  Confined to its Lane.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "network/dataplane/virtual_ips.h"

namespace synod::dataplane {

class UdpRelay {
 public:
  UdpRelay(ports::Lane& lane, ports::DatagramNetwork& datagrams, const names::core::Table& table,
           std::string zone, std::size_t flows_max);
  ~UdpRelay() { lane_.cancel(timer_); }

  void send(const Target& target, const std::shared_ptr<ports::Datagrams>& listener,
            const ports::Address& from, ByteView message);
  void forget(const std::string& app) { balancer_.forget(app); }

 private:
  using Key = std::pair<ports::Address, ports::Address>;  // the caller, and what it dialed
  struct Flow {
    Key key;
    std::string instance = {};
    ports::Address to = {};
    std::weak_ptr<ports::Datagrams> listener = {};
    std::unique_ptr<ports::Datagrams> socket = {};
    Instant used = {};
  };
  using Flows = std::list<Flow>;  // the longest idle first

  Flows::iterator open(const Key& key, const names::core::Instance& instance, std::size_t port);
  void touch(Flows::iterator flow);
  void close(Flows::iterator flow);
  void expire();

  ports::Lane& lane_;
  ports::DatagramNetwork& datagrams_;
  const names::core::Table& table_;
  names::core::Balancer balancer_;
  const std::size_t flows_max_;
  Flows flows_;
  std::map<Key, Flows::iterator> by_key_;
  ports::TimerId timer_;
};

}  // namespace synod::dataplane
