// Who belongs to the ensemble, as it says itself: so that clients find it when all the servers that
// they were told have gone.
//
// A client that follows the members reads and watches /zookeeper/config. A server that shows none
// (Apache ZooKeeper before 3.5, or one that closed the node) leaves it with what it was given.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "platform/base/bytes.h"
#include "platform/ports/address.h"

namespace synod::zkclient {

// Shared by all clients of a process that speak to one ensemble.
//
// Threads  Called on the Lane of each client: one that serves several of them must allow that.
class Roster {
 public:
  virtual ~Roster() = default;
  // As last learned, maybe by an earlier process; empty: nothing is known.
  virtual std::vector<ports::HostPort> servers() = 0;
  virtual void learn(const std::vector<ports::HostPort>& servers) = 0;
};

// For clients of one Lane; forgets with its last owner.
std::shared_ptr<Roster> make_roster();

// Where clients reach the voters that the text of /zookeeper/config names. `present` is the server
// that showed it: its port stands in for what a line does not say, unless several servers share the
// host. Loopback addresses are of use only if it has one, too. Observers serve those who name them.
std::vector<ports::HostPort> servers_of_config(ByteView text, const ports::Address& present,
                                               bool by_tls);

}  // namespace synod::zkclient
