#include "network/dataplane/steering_rules.h"

#include <fmt/format.h>

#include "network/dataplane/release_links.sh.h"
#include "platform/ports/sockets/link_groups.h"

namespace synod::dataplane {
namespace {

// Nobody listens on the port that names a table: its process is gone.
constexpr char steering_functions[] = R"sh(remove() {
  nft delete table ip "synod_vip_$1" 2>/dev/null
  ip -o route show table local proto 88 metric "$1" | while read -r _ range _; do
    ip route del table local local "$range" dev lo proto 88 metric "$1"
  done
}
remove_abandoned() {
  ip -o route show table local proto 88 | sed -n 's/.* metric \([0-9]*\).*/\1/p' |
    while read -r id; do
      grep -q ":$(printf %04X "$id") 00000000:0000 0A" /proc/net/tcp || remove "$id"
    done
}
)sh";

std::string element_list(const Translations& translations, bool with_targets) {
  std::string list;
  for (const auto& [from, to] : translations) {
    list += fmt::format("{}{} . {} . {}", list.empty() ? "" : ",\n", from.at.host,
                        to_string(from.protocol), from.at.port);
    if (with_targets) {
      list += fmt::format(" : {} . {}", to.host, to.port);
    }
  }
  return list;
}

}  // namespace

std::string install_script(const names::core::IpRange& range, std::uint16_t id) {
  // The route first: it is what finds the table again.
  return steering_functions + fmt::format(R"sh(
ip route replace local {0} dev lo src 127.0.0.1 proto 88 metric {1} && nft -f - || exit 1
remove_abandoned
exit 0
)sh",
                                          to_string(range), id);
}

std::string whole_table(const names::core::IpRange& range, std::uint16_t id,
                        const Translations& translations) {
  // Before Docker's chains, which take published ports at every local address. Other machines, by
  // the overlay or not, are not translated.
  return fmt::format(R"nft(add table ip synod_vip_{0}
delete table ip synod_vip_{0}
table ip synod_vip_{0} {{
  map ports {{
    type ipv4_addr . inet_proto . inet_service : ipv4_addr . inet_service
  }}
  chain from_machine {{
    type nat hook output priority -101
    meta l4proto {{ tcp, udp }} dnat ip to ip daddr . meta l4proto . th dport map @ports
  }}
  chain groups {{
  }}
  chain isolation {{
    type filter hook forward priority -1
  }}
  chain from_containers {{
    type nat hook prerouting priority -101
    iifname "synodvx" return
    iifname != "synod*" return
    jump groups
    meta l4proto {{ tcp, udp }} dnat ip to ip daddr . meta l4proto . th dport map @ports
  }}
  chain untranslated {{
    type filter hook input priority -1
    ip daddr != {1} return
    ct status dnat return
    meta l4proto tcp ct state new reject with tcp reset
    meta l4proto udp reject
  }}
}}
)nft",
                     id, to_string(range)) +
         table_update(id, {}, translations);
}

std::string table_update(std::uint16_t id, const Translations& removed, const Translations& added) {
  std::string text;
  if (!removed.empty()) {
    text += fmt::format("delete element ip synod_vip_{} ports {{ {} }}\n", id,
                        element_list(removed, false));
  }
  if (!added.empty()) {
    text +=
        fmt::format("add element ip synod_vip_{} ports {{ {} }}\n", id, element_list(added, true));
  }
  return text;
}

std::string groups_update(std::uint16_t id, const std::map<std::string, GroupRules>& groups) {
  std::string text = fmt::format("flush chain ip synod_vip_{} groups\n", id);
  for (const auto& [group, rules] : groups) {
    for (const auto& [virtual_ip, containers] : rules.targets) {
      std::vector<std::string> choices;
      for (const std::string& container : containers) {
        choices.push_back(fmt::format("{} : {}", choices.size(), container));
      }
      text += fmt::format(
          "add rule ip synod_vip_{} groups ip daddr {} ip saddr {{ {} }} "
          "dnat ip to numgen random mod {} map {{ {} }}\n",
          id, virtual_ip, fmt::join(rules.callers, ", "), choices.size(), fmt::join(choices, ", "));
    }
  }
  return text;
}

std::string isolation_update(std::uint16_t id, const std::vector<IsolationRule>& rules) {
  const std::string chain = fmt::format("ip synod_vip_{} isolation", id);
  std::string text = "flush chain " + chain + "\n";
  text += rules.empty() ? "" : "add rule " + chain + " ct status dnat return\n";
  for (const IsolationRule& rule : rules) {
    const std::string own = fmt::format("{{ {} }}", fmt::join(rule.containers, ", "));
    if (!rule.strangers.empty()) {
      text += fmt::format("add rule {} ip daddr {} ip saddr {{ {} }} drop\n", chain, own,
                          fmt::join(rule.strangers, ", "));
    }
    // Their interfaces have these groups once they are released.
    if (!rule.neighbors.empty()) {
      text += fmt::format(
          "add rule {0} ct state new iifgroup {{ 87, 88 }} ip daddr {1} ip saddr != {{ {2} }} "
          "drop\n"
          "add rule {0} ct state new oifgroup {{ 87, 88 }} ip saddr {1} ip daddr != {{ {2} }} "
          "drop\n",
          chain, own, fmt::join(rule.neighbors, ", "));
    }
  }
  return text;
}

std::string release_command(const std::set<std::string>& tasks) {
  std::string tags;
  for (const std::string& task : tasks) {
    tags += fmt::format(" {}", ports::link_tag(task));
  }
  return fmt::format("{}release_links '{}'\n", release_links_sh, tags);
}

std::string uninstall_script(std::uint16_t id) {
  return steering_functions + fmt::format("remove {}\nremove_abandoned\nexit 0\n", id);
}

}  // namespace synod::dataplane
