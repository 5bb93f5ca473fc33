// Sends DNS queries for names outside the cluster to the machine's own name servers. It keeps no
// cache and changes nothing in a message but its id.
//
// Servers are tried in order: the next one after a failure, or after a second of silence. A server
// that was silent goes last for a while. A query that came by TCP leaves by TCP.
//
// Source   RFC 5452: each query has a random id and a socket of its own.
// Threads  Confined to its Lane.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "network/names/dns/message.h"
#include "platform/ports/datagrams.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::names {

class DnsForwarder {
 public:
  // nullopt: no server responded in time. Of too many queries under way, the oldest ends so.
  using Done = std::function<void(std::optional<Bytes>)>;

  DnsForwarder(ports::Lane& lane, ports::Network& network, ports::DatagramNetwork& datagrams,
               std::size_t queries_max = 2000);
  ~DnsForwarder();

  void set_servers(std::vector<ports::Address> servers) { servers_ = std::move(servers); }
  // `question` is what `message` reads as. `done` is called once, perhaps before this returns.
  void forward(const dns::Question& question, ByteView message, bool by_tcp, Done done);

 private:
  class Query;

  ports::Lane& lane_;
  ports::Network& network_;
  ports::DatagramNetwork& datagrams_;
  const std::size_t queries_max_;
  std::vector<ports::Address> servers_;
  std::map<ports::Address, Instant> silent_until_;
  std::map<std::uint64_t, std::unique_ptr<Query>> queries_;
  std::uint64_t queries_made_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::names
