// Finds a server that takes the connection: one after the other in random order, or all at once.
// Those that failed when they were last tried come last. One that is silent holds up nobody: the
// next is tried beside it.
//
// Threads  Confined to its Lane; the callback comes on a later turn.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "coordination/zkclient/client.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::zkclient {

class Dialler {
 public:
  using Connected = std::function<void(std::unique_ptr<ports::Stream>)>;

  Dialler(ports::Lane& lane, ports::Network& network, const ClientOptions& options,
          Connected connected);
  ~Dialler();

  // Looks for the next server. Called again when a connection turned out to be of no use. Pauses,
  // longer each time, when all of them have been tried since settle().
  void next(Duration timeout);
  // A server has taken the session.
  void served();
  // It has served for a while: the next search starts without a pause.
  void settle();
  void stop();
  // How often a timeout doubles after so many expiries: once for each round of servers, so that one
  // silent server does not slow the search for the others.
  int doublings_after(int expiries) const;
  // How many there are, though some may go by two names.
  std::size_t server_count() const;

 private:
  void begin();
  void fill_round();
  void try_next();
  void resolve(const ports::HostPort& server);
  void dial(const ports::HostPort& server, std::vector<ports::Address> addresses);
  void on_failure(const ports::HostPort& server);
  void say(const Error& error);
  void tell_of_a_long_search();

  ports::Lane& lane_;
  ports::Network& network_;
  const ClientOptions& options_;
  Connected connected_;
  Duration timeout_;
  std::vector<ports::HostPort> round_;  // servers yet to try, the next one last
  std::set<ports::HostPort> failed_;    // when they were last tried
  std::map<std::uint64_t, std::unique_ptr<ports::Dial>> dials_;
  std::uint64_t attempt_last_ = 0;
  std::uint64_t tried_last_ = 0;
  std::string said_;  // of what is wrong with our certificates or theirs
  std::string last_;  // why the last one did not serve
  Instant searching_since_;
  bool told_ = false;
  std::size_t under_way_ = 0;
  int rounds_ = 0;
  int timeouts_ = 0;  // of dials, since a server took the session
  ports::Scope scope_;
};

}  // namespace synod::zkclient
