// Where clients that speak ZooKeeper's protocol enter one Edge, and what they have in common.
//
// Threads  Confined to the Lane of its Edge.
// Memory   Borrows the Edge, which owns the connections. These call the door whenever the Edge
//          gives them a turn, so both end together.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "coordination/coordinator/edge/edge.h"
#include "coordination/coordinator/zookeeper/rights.h"
#include "platform/ports/stream.h"

namespace synod::coordinator {

struct EdgeWork;

class ZooKeeperDoor {
 public:
  explicit ZooKeeperDoor(Edge& edge);
  ~ZooKeeperDoor();
  ZooKeeperDoor(const ZooKeeperDoor&) = delete;
  ZooKeeperDoor& operator=(const ZooKeeperDoor&) = delete;

  // A client's connection, not attached yet.
  void accept(std::unique_ptr<ports::Stream> stream);

  // --- for its connections (connection.h)
  Edge& edge() const { return edge_; }
  // For a connection that begins something, until all of it is done.
  std::unique_ptr<EdgeWork> lend_work();
  void take_back(std::unique_ptr<EdgeWork> work);
  // The answer to a four-letter word; nullopt if it is none that is known.
  std::optional<std::string> four_letter_word(std::string_view word);
  // Logs that a new connection sent something other than ZooKeeper's protocol. A probe does so
  // every few seconds, so this logs once a minute at most.
  void warn_of_wrong_protocol(const ports::Address& from, std::string_view what);
  // From which connections have their ids of the scheme synod. Few have any.
  using RightsLogins = std::map<Edge::ConnectionId, std::vector<RightsLogin>>;
  RightsLogins& rights_logins() { return rights_logins_; }
  // The private namespace that a connection's certificate has last opened, until its next sweep.
  std::map<Edge::ConnectionId, std::string>& granted_namespaces() { return granted_namespaces_; }

 private:
  Edge& edge_;
  std::vector<std::unique_ptr<EdgeWork>> spare_work_;
  RightsLogins rights_logins_;
  std::map<Edge::ConnectionId, std::string> granted_namespaces_;
  std::optional<Instant> protocol_warned_at_;
  std::uint64_t protocol_warnings_suppressed_ = 0;
};

}  // namespace synod::coordinator
