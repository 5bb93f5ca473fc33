// Connects to some instance of an app. One that refuses is skipped. One that is slow to accept is
// raced by the next, and the first connection wins. The Balancer learns of each outcome. While no
// instance is ready, it waits as long as the app's label discovery.wait says.
//
// Threads  Confined to its Lane.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "network/names/core/balancer.h"
#include "network/names/core/table.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"

namespace synod::proxy {

// All of one Lane, and all borrowed.
struct Cluster {
  ports::Lane& lane;
  ports::Network& network;
  const names::core::Table& table;
  names::core::Balancer& balancer;
};

struct Destination {
  std::string app;
  std::size_t port = 0;  // by its index among the app's
};

struct Dialed {
  std::unique_ptr<ports::Stream> stream;  // not attached yet
  names::core::Instance instance;
};

class Dialer {
 public:
  // Called once, never from the constructor, and must not destroy the Dialer. The error is
  // not_found if no instance was ready, and else that of the last dial.
  using Done = std::function<void(Result<Dialed>)>;

  // `first`: an instance that the caller has taken from the Balancer already.
  Dialer(const Cluster& cluster, Destination to, Done done,
         const names::core::Instance* first = nullptr, std::set<std::string> excluded = {});
  ~Dialer();
  Dialer(const Dialer&) = delete;
  Dialer& operator=(const Dialer&) = delete;

  // No dial is under way: it waits for an instance to become ready.
  bool is_waiting() const { return pending_ == 0; }

 private:
  struct Attempt {
    names::core::Instance instance;
    std::unique_ptr<ports::Dial> dial;
    bool is_pending = true;
  };

  void dial_next();
  void dial(const names::core::Instance& instance);
  void on_dialed(std::size_t index, Result<std::unique_ptr<ports::Stream>> stream);
  void dial_next_after(Duration delay);

  const Cluster cluster_;
  const Destination to_;
  const Done done_;
  Instant deadline_;  // of discovery.wait
  std::set<std::string> tried_;
  std::vector<Attempt> attempts_;
  std::size_t pending_ = 0;
  Error error_{ErrorCode::not_found, "no instance is ready"};
  ports::TimerId timer_;
};

}  // namespace synod::proxy
