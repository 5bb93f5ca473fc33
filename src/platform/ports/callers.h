// Which program of this machine has opened a connection.
//
// Threads  One Lane, which may be kept waiting for some milliseconds.
#pragma once

#include <optional>
#include <string>

#include "platform/ports/address.h"

namespace synod::ports {

class Callers {
 public:
  virtual ~Callers() = default;

  // The value of that variable in the environment of the program at `from`, which is connected with
  // `to`, or else in that of its nearest ancestor; "": none has it. nullopt: nobody can tell, for
  // the program has let go, or there are too many to look at.
  virtual std::optional<std::string> variable_behind(const Address& from, const Address& to,
                                                     const std::string& name) = 0;
};

}  // namespace synod::ports
