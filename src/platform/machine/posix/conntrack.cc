#include "platform/machine/posix/conntrack.h"

#include <arpa/inet.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>

#include <array>

#include "platform/machine/posix/netfilter.h"

namespace synod::machine {
namespace {

ports::Address end_of_tuple(ByteView tuple, int host_type, int port_type) {
  const ByteView host = netfilter::find(netfilter::find(tuple, CTA_TUPLE_IP), host_type);
  const ByteView port = netfilter::find(netfilter::find(tuple, CTA_TUPLE_PROTO), port_type);
  std::array<char, INET_ADDRSTRLEN> text{};
  if (host.size() != sizeof(in_addr) || port.size() != 2 ||
      ::inet_ntop(AF_INET, host.data(), text.data(), text.size()) == nullptr) {
    return {};
  }
  return {text.data(), static_cast<std::uint16_t>(static_cast<unsigned char>(port[0]) << 8 |
                                                  static_cast<unsigned char>(port[1]))};
}

}  // namespace

Status forget_flows(const std::function<bool(const TrackedFlow&)>& is_stale) {
  SYNOD_TRY_ASSIGN(netfilter::Socket socket, netfilter::Socket::open());
  std::vector<Bytes> keys;
  SYNOD_TRY(socket.dump({NFNL_SUBSYS_CTNETLINK, IPCTNL_MSG_CT_GET, AF_INET}, [&](ByteView entry) {
    const ByteView original = netfilter::find(entry, CTA_TUPLE_ORIG);
    const ByteView protocol =
        netfilter::find(netfilter::find(original, CTA_TUPLE_PROTO), CTA_PROTO_NUM);
    const TrackedFlow flow{
        protocol == netfilter::big_endian(IPPROTO_UDP, 1),
        end_of_tuple(original, CTA_IP_V4_DST, CTA_PROTO_DST_PORT),
        end_of_tuple(netfilter::find(entry, CTA_TUPLE_REPLY), CTA_IP_V4_SRC, CTA_PROTO_SRC_PORT)};
    if ((flow.is_udp || protocol == netfilter::big_endian(IPPROTO_TCP, 1)) && is_stale(flow)) {
      const ByteView zone = netfilter::find(entry, CTA_ZONE);
      keys.push_back(netfilter::nested(CTA_TUPLE_ORIG, original) +
                     (zone.empty() ? Bytes() : netfilter::attribute(CTA_ZONE, zone)));
    }
  }));
  for (Bytes& key : keys) {
    // It may have expired meanwhile.
    (void)socket.request({NFNL_SUBSYS_CTNETLINK, IPCTNL_MSG_CT_DELETE, AF_INET, std::move(key)});
  }
  return {};
}

}  // namespace synod::machine
