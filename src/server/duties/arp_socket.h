// ARP about one IPv4 address on one interface.
//
// Source  RFC 5227, packet(7); docs/decisions/network.md.
#pragma once

#include <netinet/in.h>

#include <set>
#include <string>
#include <string_view>

#include "platform/machine/posix/descriptor.h"

namespace synod::cli {

// Without CAP_NET_RAW or without that interface it hears nothing.
class ArpSocket {
 public:
  struct Heard {
    std::set<std::string> holders;  // MAC addresses of other machines
    bool is_claimed = false;
  };

  ArpSocket(const std::string& address, std::string interface);

  // Whoever holds the address answers.
  void probe() const { send(""); }
  // Tells the other nodes that this one holds it, and reaches the leading master. Also draws the
  // clients' traffic here, which needs no help from a holder that is cut off.
  void claim() const;
  // Since the last call.
  Heard receive() const;

 private:
  int attach() const;
  void send(std::string_view mark, in_addr sender = {}) const;

  in_addr address_{};
  std::string interface_;
  machine::Descriptor socket_;
};

// Without those of containers' interfaces.
std::set<std::string> own_mac_addresses();

}  // namespace synod::cli
