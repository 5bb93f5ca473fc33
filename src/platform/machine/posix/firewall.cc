#include "platform/machine/posix/firewall.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include <algorithm>
#include <fstream>

#include "platform/machine/posix/netfilter.h"

namespace synod::machine {
namespace {

using netfilter::big_endian;
using netfilter::find_text;

bool tests_conntrack_status(ByteView rule) {
  const auto expressions =
      netfilter::find_all(netfilter::find(rule, NFTA_RULE_EXPRESSIONS), NFTA_LIST_ELEM);
  return std::ranges::any_of(expressions, [](ByteView one) {
    return find_text(one, NFTA_EXPR_NAME) == "ct" &&
           netfilter::find(netfilter::find(one, NFTA_EXPR_DATA), NFTA_CT_KEY) ==
               big_endian(NFT_CT_STATUS);
  });
}

// What a rule does to a new connection from outside.
enum class Effect : std::uint8_t { none, may_accept, drops_all };

Effect effect_of(ByteView rule) {
  using netfilter::find;
  bool is_conditional = false;
  ByteView loaded;  // by the expression before: "state", "old states" or "iifname"
  for (const ByteView one :
       netfilter::find_all(find(rule, NFTA_RULE_EXPRESSIONS), NFTA_LIST_ELEM)) {
    const ByteView name = find_text(one, NFTA_EXPR_NAME);
    const ByteView data = find(one, NFTA_EXPR_DATA);
    const auto compares = [&](nft_cmp_ops how) {
      return name == "cmp" && find(data, NFTA_CMP_OP) == big_endian(how);
    };
    const ByteView verdict =
        name == "immediate"
            ? find(find(find(data, NFTA_IMMEDIATE_DATA), NFTA_DATA_VERDICT), NFTA_VERDICT_CODE)
            : "";
    if (name == "reject" || verdict == big_endian(NF_DROP)) {
      return is_conditional ? Effect::none : Effect::drops_all;
    }
    if (name == "bitwise" && loaded == "state") {
      std::uint32_t states = ~0U;
      find(find(data, NFTA_BITWISE_MASK), NFTA_DATA_VALUE)
          .copy(reinterpret_cast<char*>(&states), sizeof(states));
      loaded = (states & NF_CT_STATE_BIT(IP_CT_NEW)) == 0 ? "old states" : "";
      continue;
    }
    if ((loaded == "old states" && compares(NFT_CMP_NEQ)) ||
        (loaded == "iifname" && compares(NFT_CMP_EQ) &&
         find(find(data, NFTA_CMP_DATA), NFTA_DATA_VALUE).starts_with("synod"))) {
      return Effect::none;
    }
    if (!verdict.empty() || name == "lookup" || name == "queue" || name == "target") {
      return Effect::may_accept;
    }
    is_conditional = is_conditional || (name != "counter" && name != "log");
    loaded = name == "ct" && find(data, NFTA_CT_KEY) == big_endian(NFT_CT_STATE) ? "state"
             : name == "meta" && find(data, NFTA_META_KEY) == big_endian(NFT_META_IIFNAME)
                 ? "iifname"
                 : "";
  }
  return Effect::none;
}

Status read_chain(netfilter::Socket& socket, int family, ByteView chain, Firewall* firewall) {
  const ByteView table = find_text(chain, NFTA_CHAIN_TABLE);
  const ByteView name = find_text(chain, NFTA_CHAIN_NAME);
  const ByteView hook = netfilter::find(netfilter::find(chain, NFTA_CHAIN_HOOK), NFTA_HOOK_HOOKNUM);
  const bool drops = netfilter::find(chain, NFTA_CHAIN_POLICY) == big_endian(NF_DROP);
  const bool is_of_iptables = family == NFPROTO_IPV4 && table == "filter" && name == "FORWARD";
  netfilter::Message rules{NFNL_SUBSYS_NFTABLES, NFT_MSG_GETRULE, family,
                           netfilter::text(NFTA_RULE_TABLE, table)};
  if (hook == big_endian(NF_INET_LOCAL_IN) && !firewall->filters_input) {
    firewall->filters_input = drops;
    rules.attributes += netfilter::text(NFTA_RULE_CHAIN, name);
    return socket.dump(rules, [firewall](ByteView) { firewall->filters_input = true; });
  }
  if (hook != big_endian(NF_INET_FORWARD) || is_of_iptables) {
    return {};
  }
  // A chain that may accept some clients is an allow list, which the relay would bypass.
  netfilter::Message own = rules;
  own.attributes += netfilter::text(NFTA_RULE_CHAIN, name);
  Effect first = Effect::none;
  SYNOD_TRY(socket.dump(
      own, [&first](ByteView rule) { first = first == Effect::none ? effect_of(rule) : first; }));
  if (first == Effect::drops_all) {
    firewall->closed_table = table;
  } else if (drops) {
    bool is_open = false;
    SYNOD_TRY(socket.dump(
        rules, [&is_open](ByteView rule) { is_open = is_open || tests_conntrack_status(rule); }));
    if (!is_open) {
      firewall->closed_table = table;
    }
  }
  return {};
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
