// The door of a coordinator: masters, agents and schedulers come through it, and for a while what
// they write is refused, in the words that real services have for it.
//
// Our coordinators know no quota and throttle nobody, and are full only once they hold much. So the
// door answers in their place, in the order in which requests came; everything else passes.
//
// Memory  The Refusal outlives it: one for all doors, changed by whoever drives the world.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "coordination/zkwire/records.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"
#include "sim/machine.h"

namespace synod::sim::resources {

struct Refusal {
  zkwire::Code code = zkwire::Code::ok;  // ok: nothing is refused
  std::string below = {};                // writes of paths that begin so
};

class Door {
 public:
  static constexpr std::uint16_t port = 2182;

  // To the coordinator that listens on this machine.
  Door(SimProcess& process, ports::Address coordinator, const Refusal& refusal);
  ~Door();

 private:
  class Passage;

  SimProcess& process_;
  ports::Address coordinator_;
  const Refusal& refusal_;
  std::map<std::uint64_t, std::unique_ptr<Passage>> passages_;
  std::uint64_t passage_next_ = 1;
  std::unique_ptr<ports::Listener> listener_;
  ports::Scope scope_;
};

}  // namespace synod::sim::resources
