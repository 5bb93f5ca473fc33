// Messages to and from the kernel's netfilter: nftables and connection tracking.
//
// Source   netlink(7); linux/netfilter/nfnetlink.h.
// Threads  A socket is used by one thread at a time. Calls block until the kernel has answered.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "platform/base/bytes.h"
#include "platform/base/result.h"
#include "platform/machine/posix/descriptor.h"

namespace synod::machine::netfilter {

// Attributes are encoded one by one, and joined with +. Numbers are in network order.
Bytes attribute(int type, ByteView value);
Bytes text(int type, ByteView value);
Bytes number(int type, std::uint32_t value);
Bytes nested(int type, ByteView attributes);
Bytes big_endian(std::uint32_t value, std::size_t size = 4);

// The values of those of this type.
std::vector<ByteView> find_all(ByteView attributes, int type);
// The value of the first; empty if there is none.
ByteView find(ByteView attributes, int type);
ByteView find_text(ByteView attributes, int type);

struct Message {
  int subsystem = 0;  // NFNL_SUBSYS_*
  int type = 0;
  int family = 0;  // NFPROTO_*
  Bytes attributes = {};
  int flags = 0;  // beside NLM_F_REQUEST
};

class Socket {
 public:
  static Result<Socket> open();

  // Unique in the network namespace while the socket is open.
  std::uint32_t id() const { return id_; }
  Status request(Message message);
  // One transaction of nftables. Precondition: it is not empty.
  Status commit(std::vector<Message> messages);
  using Each = std::function<void(ByteView attributes)>;
  Status dump(Message message, const Each& each);

 private:
  Socket(Descriptor socket, std::uint32_t id) : socket_(std::move(socket)), id_(id) {}

  Bytes encode(const Message& message, std::uint16_t resource = 0);
  // Until the message with the number `last` is answered, or one from `first` on has failed.
  Status exchange(const Bytes& bytes, std::uint32_t first, std::uint32_t last, const Each& each);

  Descriptor socket_;
  std::uint32_t id_ = 0;
  std::uint32_t sequence_ = 0;
};

}  // namespace synod::machine::netfilter
