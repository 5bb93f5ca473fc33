// Messages of one piece each, which may be lost, repeated or come in any order: UDP.
//
// Threads Called on the Lane that is passed; callbacks come on it.
#pragma once

#include <functional>
#include <memory>

#include "platform/base/bytes.h"
#include "platform/base/result.h"
#include "platform/ports/address.h"

namespace synod::ports {

class Lane;

// A socket. Destroying it stops listening.
class Datagrams {
 public:
  virtual ~Datagrams() = default;
  // With the port that the kernel chose when 0 was asked for.
  virtual Address address() const = 0;
  // Lost where the kernel has no room for it.
  virtual void send(const Address& to, ByteView message) = 0;
};

class DatagramNetwork {
 public:
  // The message is valid during the call.
  using Received = std::function<void(const Address& from, ByteView message)>;

  virtual ~DatagramNetwork() = default;
  // Binds at once, to one address, which need not be this machine's yet: who answered from "all"
  // might answer from another than was asked.
  virtual Result<std::unique_ptr<Datagrams>> open(Lane& lane, const Address& at,
                                                  Received received) = 0;
};

}  // namespace synod::ports
