// Names to addresses. The system's resolver blocks, for half a minute where a name server is
// silent: so each name is looked up on a thread that nothing else waits for.
//
// A name is looked up once at a time, whoever asks; while that takes long, or when no name server
// answers, its last good addresses count.
//
// Threads  resolve() from any Lane; the answer comes on it. Destroyed before the Lanes are, without
//          waiting for what is looked up: a thread that is left touches nothing but `Names`.
// Memory   names_max names with their last addresses.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "platform/machine/lane.h"
#include "platform/ports/network.h"

namespace synod::machine {

// The addresses of a host, with port 0. `not_found`: there is none; another code: nobody knows.
using LookUp = std::function<Result<std::vector<ports::Address>>(const std::string& host)>;

Result<std::vector<ports::Address>> look_up_by_system(const std::string& host);

class Resolver {
 public:
  explicit Resolver(LookUp look_up = look_up_by_system);
  ~Resolver();
  Resolver(const Resolver&) = delete;
  Resolver& operator=(const Resolver&) = delete;

  void resolve(ThreadLane& lane, const ports::HostPort& endpoint, ports::Network::Resolved done);

 private:
  struct Names;
  static void work(const std::shared_ptr<Names>& names);

  const std::shared_ptr<Names> names_;  // shared with the threads, which may outlive us
};

}  // namespace synod::machine
