#include "server/duties/arp_socket.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <ifaddrs.h>
#include <linux/filter.h>
#include <net/if.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>

namespace synod::cli {
namespace {

// In a probe's target hardware address, which receivers ignore.
constexpr std::string_view claim_mark = "synod1";
constexpr int arp_packets_at_once_max = 256;

std::string mac_text(const unsigned char* bytes) {
  return fmt::format("{:02x}", fmt::join(bytes, bytes + ETH_ALEN, ":"));
}

sockaddr_ll arp_broadcast(int interface) {
  sockaddr_ll to{};
  to.sll_family = AF_PACKET;
  to.sll_protocol = htons(ETH_P_ARP);
  to.sll_ifindex = interface;
  to.sll_halen = ETH_ALEN;
  std::memset(to.sll_addr, 0xff, ETH_ALEN);
  return to;
}

}  // namespace

ArpSocket::ArpSocket(const std::string& address, std::string interface)
    : interface_(std::move(interface)),
      socket_(::socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) {
  ::inet_pton(AF_INET, address.c_str(), &address_);
  // The ARP of a busy network would fill the buffer.
  const std::uint32_t wanted = ntohl(address_.s_addr);
  std::array<sock_filter, 6> code = {{{BPF_LD | BPF_ABS, 0, 0, offsetof(ether_arp, arp_spa)},
                                      {BPF_JMP | BPF_JEQ, 2, 0, wanted},
                                      {BPF_LD | BPF_ABS, 0, 0, offsetof(ether_arp, arp_tpa)},
                                      {BPF_JMP | BPF_JEQ, 0, 1, wanted},
                                      {BPF_RET, 0, 0, sizeof(ether_arp)},
                                      {BPF_RET, 0, 0, 0}}};
  const sock_fprog filter{code.size(), code.data()};
  ::setsockopt(socket_.get(), SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter));
}

// Each time, because the interface may have been created anew. Returns its index, or 0.
int ArpSocket::attach() const {
  const sockaddr_ll at = arp_broadcast(static_cast<int>(::if_nametoindex(interface_.c_str())));
  const bool is_bound =
      at.sll_ifindex != 0 &&
      ::bind(socket_.get(), reinterpret_cast<const sockaddr*>(&at), sizeof(at)) == 0;
  return is_bound ? at.sll_ifindex : 0;
}

void ArpSocket::claim() const {
  send(claim_mark);
  send("", address_);  // gratuitous ARP
}

void ArpSocket::send(std::string_view mark, in_addr sender) const {
  const sockaddr_ll to = arp_broadcast(attach());
  sockaddr_ll own{};
  socklen_t size = sizeof(own);
  if (::getsockname(socket_.get(), reinterpret_cast<sockaddr*>(&own), &size) != 0 ||
      own.sll_halen != ETH_ALEN) {
    return;
  }
  ether_arp packet{};
  packet.ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, sizeof(address_),
                   htons(ARPOP_REQUEST)};
  std::memcpy(packet.arp_sha, own.sll_addr, ETH_ALEN);
  std::memcpy(packet.arp_spa, &sender, sizeof(sender));
  std::ranges::copy(mark, packet.arp_tha);
  std::memcpy(packet.arp_tpa, &address_, sizeof(address_));
  (void)::sendto(socket_.get(), &packet, sizeof(packet), 0, reinterpret_cast<const sockaddr*>(&to),
                 sizeof(to));
}

ArpSocket::Heard ArpSocket::receive() const {
  attach();
  Heard heard;
  ether_arp packet{};
  for (int i = 0; i < arp_packets_at_once_max &&
                  ::recv(socket_.get(), &packet, sizeof(packet), 0) == sizeof(packet);
       ++i) {
    if (std::memcmp(packet.arp_spa, &address_, sizeof(address_)) == 0) {
      heard.holders.insert(mac_text(packet.arp_sha));
    } else if (std::memcmp(packet.arp_tpa, &address_, sizeof(address_)) == 0) {
      heard.is_claimed |= std::ranges::equal(packet.arp_tha, claim_mark);
    }
  }
  // A second interface on the same network answers too.
  if (!heard.holders.empty()) {
    for (const std::string& own : own_mac_addresses()) {
      heard.holders.erase(own);
    }
  }
  return heard;
}

std::set<std::string> own_mac_addresses() {
  std::set<std::string> addresses;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) {
    return addresses;
  }
  for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr != nullptr && one->ifa_addr->sa_family == AF_PACKET &&
        (one->ifa_flags & IFF_LOOPBACK) == 0 &&
        !std::string_view(one->ifa_name).starts_with("synod")) {
      addresses.insert(mac_text(reinterpret_cast<const sockaddr_ll*>(one->ifa_addr)->sll_addr));
    }
  }
  ::freeifaddrs(all);
  return addresses;
}

}  // namespace synod::cli
