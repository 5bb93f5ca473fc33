#include "platform/machine/posix/firewall.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include <fstream>

#include "platform/machine/posix/netfilter.h"

namespace synod::machine {
namespace {

using netfilter::big_endian;
using netfilter::find_text;

Status read_chain(netfilter::Socket& socket, int family, ByteView chain, Firewall* firewall) {
  const ByteView hook = netfilter::find(netfilter::find(chain, NFTA_CHAIN_HOOK), NFTA_HOOK_HOOKNUM);
  if (hook != big_endian(NF_INET_LOCAL_IN) || firewall->filters_input) {
    return {};
  }
  firewall->filters_input = netfilter::find(chain, NFTA_CHAIN_POLICY) == big_endian(NF_DROP);
  return socket.dump({NFNL_SUBSYS_NFTABLES, NFT_MSG_GETRULE, family,
                      netfilter::text(NFTA_RULE_TABLE, find_text(chain, NFTA_CHAIN_TABLE)) +
                          netfilter::text(NFTA_RULE_CHAIN, find_text(chain, NFTA_CHAIN_NAME))},
                     [firewall](ByteView) { firewall->filters_input = true; });
}

// Its rules cannot be read by netlink.
bool has_legacy_filter_table() {
  std::ifstream names("/proc/net/ip_tables_names");
  for (std::string name; names >> name;) {
    if (name == "filter") {
      return true;
    }
  }
  return false;
}

}  // namespace

Result<Firewall> read_firewall() {
  SYNOD_TRY_ASSIGN(netfilter::Socket socket, netfilter::Socket::open());
  Firewall firewall;
  firewall.filters_input = has_legacy_filter_table();
  for (const int family : {NFPROTO_IPV4, NFPROTO_INET}) {
    std::vector<Bytes> chains;
    SYNOD_TRY(socket.dump({NFNL_SUBSYS_NFTABLES, NFT_MSG_GETCHAIN, family}, [&](ByteView chain) {
      const ByteView table = find_text(chain, NFTA_CHAIN_TABLE);
      if (table != "synod" && !table.starts_with("synod_")) {
        chains.emplace_back(chain);
      }
    }));
    for (const Bytes& chain : chains) {
      SYNOD_TRY(read_chain(socket, family, chain, &firewall));
    }
  }
  return firewall;
}

}  // namespace synod::machine
