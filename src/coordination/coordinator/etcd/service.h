// etcd's v3 API on one edge's Lane: gRPC, the JSON gateway and the pages, on the same connections.
//
//   Service service(ports, options);
//   service.accept(std::move(stream), listener);                     // for each connection
//   ports::Sender<Wake> waker(lane, [&](Wake) { service.wake(); });  // given to the Engine
//
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <memory>

#include "coordination/coordinator/config/client_auth.h"
#include "coordination/coordinator/config/etcd_keys.h"
#include "coordination/coordinator/messages/shared.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/sender.h"

namespace synod::coordinator::etcd {

struct ServicePorts {
  ports::Lane& lane;
  ports::Lane& slow;  // hashes passwords
  ports::Network& network;
  Shared& shared;
  ports::Sender<EdgeMessage> engine;
  EdgeIndex inbox = 0;
  EdgeIndex place = 0;                                 // at the gate
  bool is_first = false;                               // it publishes the URL and compacts
  std::function<std::uint64_t()> resident_bytes = {};  // of the process; empty: unknown
  Duration slow_request = {};                          // zero: none is logged
};

class Service {
 public:
  Service(const ServicePorts& ports, EtcdKeys options, const ClientAuth& auth, bool audits);
  ~Service();
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  void accept(std::unique_ptr<ports::Stream> stream, const EtcdListener& listener);
  // Calls back once this replica has what a quorum had acknowledged when it started.
  void when_caught_up(std::function<void()> callback);
  // The inbox has something.
  void wake();
  // Ends the streams and answers what is under way. Calls back within a second.
  void drain(std::function<void()> drained);

 private:
  class Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace synod::coordinator::etcd
