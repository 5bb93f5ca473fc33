#include "orchestration/containerizer/network.h"

#include <charconv>

#include "orchestration/containerizer/forward_probe.sh.h"
#include "orchestration/containerizer/host_firewall.sh.h"
#include "orchestration/containerizer/shell_word.h"
#include "platform/ports/address.h"
#include "platform/ports/sockets/interface_name.h"

namespace synod::containerizer {

using ports::interface_of;

namespace {

// A resolver of this machine alone is not reached from in there; what it asks itself is.
constexpr char machines_name_servers[] = R"sh(beyond=/run/systemd/resolve/resolv.conf
if [ -s $beyond ] && ! grep '^nameserver' resolv.conf | grep -qv -e ' 127\.' -e ' ::1'; then
  others=$(grep -v '^nameserver' resolv.conf)
  { grep '^nameserver' $beyond; printf '%s\n' "$others"; } >resolv.conf
fi
)sh";

constexpr char own_name_server[] =
    R"sh(others=$(grep -v '^[[:space:]]*nameserver' resolv.conf || true)
printf 'nameserver %s\n%s\n' "$resolver" "$others" >resolv.conf
)sh";

// Begins with the lock. The route goes with the last container (disconnect_script).
constexpr char ways_to_name_server[] = R"sh(ip route replace local "$resolver/32" dev lo proto 87
exec 9<&-
# Programs that were configured for Docker ask at its address.
nsenter "--net=$at" /bin/sh -c \
  'echo 1 >/proc/sys/net/ipv4/conf/eth0/route_localnet && exec nft -f -' <<RULES || :
table ip synod_dns {
  chain ask {
    type nat hook output priority -100
    ip daddr 127.0.0.11 meta l4proto { tcp, udp } th dport 53 dnat to $resolver
  }
  chain leave {
    type nat hook postrouting priority 100
    ip saddr 127.0.0.0/8 ip daddr $resolver masquerade
  }
}
RULES
)sh";

// In another network they would hide a service that is named like the machine.
constexpr char hosts_without_loopback_names[] =
    R"sh(printf '127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n' >hosts
grep -v -E '^[[:space:]]*(127\.|::1[[:space:]])' /etc/hosts >>hosts
)sh";

// Whoever changes what is there for all holds the network namespace.
std::string locked(const std::string& script) {
  return "exec 9</proc/self/ns/net\nflock 9\n" + script;
}

constexpr char pinned_networks[] = "/var/run/netns/";  // ip-netns(8)

std::string record_of_group(const std::string& container_id) {
  return quoted(group_networks_directory + ("/" + container_id));
}

// Where the search for a free address begins: containers that start together seldom meet.
unsigned first_try(const std::string& seed) {
  unsigned number = 0;
  for (const char c : seed) {
    number = (number * 31 + static_cast<unsigned char>(c)) % 64516;
  }
  return number;
}

// Defines `open_and_probe`, whose caller holds the lock.
std::string opening(const NetworkAddresses& addresses) {
  const std::string prefix =
      addresses.overlay_prefix.empty() ? addresses.prefix + ".1" : addresses.overlay_prefix;
  return std::string(host_firewall_sh) + forward_probe_sh + R"sh(open_and_probe() {
  open_host
  [ -z "$is_new_table" ] || probe_forwarding )sh" +
         prefix + ".1 || :\n}\n";
}

}  // namespace

Result<std::string> network_prefix(const std::string& network) {
  const Error wrong{ErrorCode::invalid_argument,
                    "\"" + network + "\" is not a network such as 10.87.0.0/16"};
  const std::string end = ".0.0/16";
  if (!network.ends_with(end)) {
    return wrong;
  }
  const std::string prefix = network.substr(0, network.size() - end.size());
  const std::size_t dot = prefix.find('.');
  if (dot == std::string::npos) {
    return wrong;
  }
  for (const std::string& part : {prefix.substr(0, dot), prefix.substr(dot + 1)}) {
    unsigned number = 0;
    const auto [rest, error] = std::from_chars(part.data(), part.data() + part.size(), number);
    if (error != std::errc() || rest != part.data() + part.size() || number > 255 ||
        std::to_string(number) != part) {
      return wrong;
    }
  }
  return prefix;
}

std::string open_host_script(const NetworkAddresses& addresses) {
  return "set -e\n" + opening(addresses) + locked("open_and_probe\n: >opened\n");
}

namespace {

// Sets `address`. Its caller waits for `$!`, which checks the machine's rules and then runs
// `beside`.
std::string link_lines(const std::string& container_id, const NetworkAddresses& addresses,
                       const std::string& task_name, const std::string& beside) {
  std::string script =
      "set -e\npid=$1 name=" + interface_of(container_id) + " net=" + addresses.prefix +
      " overlay=" + addresses.overlay_prefix +
      " n=" + std::to_string(first_try(task_name.empty() ? container_id : task_name)) + "\n";
  script += R"sh(case $pid in /*) at=$pid ;; *) at=/proc/$pid/ns/net ;; esac
# A restart in place keeps the address.
if [ -n "$SYNOD_FORMER_ADDRESS" ]; then
  ip link del "$name" 2>/dev/null || :
  low=${SYNOD_FORMER_ADDRESS#*.*.}
  n=$(((${low%.*} + 253) % 254 * 254 + ${low#*.} - 1))
fi
# A network with smaller frames may drop larger ones without ICMP.
mtu=1500 before=
ways_out=$(ip -o -4 route show default 2>/dev/null | while read -r route; do
  device=${route#* dev }
  echo "$route"
  ip -o link show dev "${device%% *}" 2>/dev/null || :
done)
for word in $ways_out; do
  [ "$before" != mtu ] || [ "$word" = lock ] || [ "$word" -ge $mtu ] || mtu=$word
  [ "$word" = lock ] || before=$word
done
mtu=${wanted_mtu:-$mtu}
ip -batch - <<LINK
link add $name mtu $mtu type veth peer name eth0 mtu $mtu netns $pid
addr add $net.0.1/32 dev $name
link set $name ${link_group:+group $link_group} up
LINK
)sh";
  // With the interface there, nobody removes the rules again. Until now the last container may
  // have.
  script += "(" + opening(addresses) +
            locked(
                "{ [ -e opened ] && nft list chain ip synod enter >/dev/null 2>&1; } ||\n"
                "  open_and_probe\n") +
            beside + ") &\n";
  script += R"sh(trap wait EXIT
tries=0 range=$net.0.0/16
while :; do
  address=$net.$((n / 254 + 1)).$((n % 254 + 1))
  [ -z "$overlay" ] || address=$overlay.$((n % 254 + 1)) range=$overlay.0/24
  problem=$(ip route add "$address/32" dev "$name" src "$net.0.1" 2>&1) && break
  tries=$((tries + 1)) n=$(((n + 1) % 64516))
  case "$tries $problem" in
    1000*) echo "no address is free in $range" >&2; exit 1;;
    *exists*) ;;
    *) echo "$problem" >&2; exit 1;;
  esac
done
nsenter "--net=$at" /bin/sh -ec "ip -batch - <<INSIDE
link set lo up
addr add $address/32 dev eth0
link set eth0 up
route add $net.0.1 dev eth0
route add default via $net.0.1
INSIDE
  # As under Docker, unless the container has set it. A user namespace has fewer groups.
  ping=/proc/sys/net/ipv4/ping_group_range
  set -- \$(cat \$ping)
  [ \$1 -le \$2 ] || { [ /proc/$pid/ns/user -ef /proc/self/ns/user ] || \
    ! nsenter -t $pid --user /bin/sh -c 'echo 0 65535 >'\$ping &&
    (echo 0 2147483647 >\$ping); } 2>/dev/null || :"
)sh";
  return script;
}

// What is there for all goes with the last interface.
std::string close_after_last() {
  return locked(R"sh(ip -o link show type veth | grep -q ': synod' && exit 0
close_host
ip route flush table local type local dev lo proto 87 2>/dev/null
exit 0
)sh");
}

}  // namespace

std::string link_script(const std::string& id, const NetworkAddresses& addresses) {
  return link_lines(id, addresses, "", "") + "wait $!\n";
}

std::string unlink_script(const std::string& id) {
  return std::string(host_firewall_sh) + "ip link del " + interface_of(id) + "\n" +
         close_after_last();
}

std::string connect_script(const std::string& container_id, const NetworkAddresses& addresses,
                           const std::string& hostname, const std::string& task_name) {
  const bool has_resolver = !addresses.resolver.empty();
  std::string script =
      "resolver=" + addresses.resolver + "\n" +
      link_lines(container_id, addresses, task_name, has_resolver ? ways_to_name_server : "") +
      (has_resolver ? own_name_server : machines_name_servers);
  if (!hostname.empty()) {
    script += "printf '%s\\t%s\\n' \"$address\" '" + hostname + "' >>hosts\n";
  }
  return script + "wait $!\necho \"$address\"\n";
}

GroupNetwork group_network(const std::string& container_id, const std::string& directory,
                           const NetworkAddresses& addresses, const std::string& hostname) {
  GroupNetwork network;
  const std::string name = interface_of(container_id);
  network.file = pinned_networks + name;
  network.directory = directory;
  network.script = std::string("mkdir -p ") + group_networks_directory + " && : >" +
                   record_of_group(container_id) + " || exit 1\n";
  network.script += "directory=" + quoted(directory) + " name=" + name + " file=" + network.file;
  // The other script is a program of its own: within a condition its `set -e` would say nothing.
  network.script += R"sh(
mkdir -p "$directory" && cd "$directory" || exit 1
[ ! -e "$file" ] || [ ! -s address ] || exit 0
ip netns del "$name" 2>/dev/null
ip netns add "$name" || exit 1
nsenter "--net=$file" /bin/sh -c 'echo 0 >/proc/sys/net/ipv4/ip_unprivileged_port_start' 2>/dev/null
)sh" + std::string(hostname.empty() ? "cat /etc/hosts >hosts\n" : hosts_without_loopback_names) +
                    R"sh(cat /etc/resolv.conf >resolv.conf
cat >connect <<'END_OF_CONNECT'
)sh" + connect_script(container_id, addresses, hostname) +
                    R"sh(END_OF_CONNECT
/bin/sh connect "$file" >address.new && mv address.new address
)sh";
  return network;
}

std::string join_script(const GroupNetwork& network, const std::string& hostname) {
  std::string script = "set -e\nfrom=" + quoted(network.directory) + R"sh(
cat "$from/resolv.conf" >resolv.conf
cat "$from/hosts" >hosts
)sh";
  if (!hostname.empty()) {
    script += "printf '%s\\t%s\\n' \"$(cat \"$from/address\")\" '" + hostname + "' >>hosts\n";
  }
  return script + "cat \"$from/address\"\n";
}

std::string ports_text(const std::vector<PortMapping>& ports, const std::string& agent_ip) {
  std::string text;
  for (const PortMapping& mapping : ports) {
    const std::vector<std::string> hosts = !mapping.address.empty() ? std::vector{mapping.address}
                                           : mapping.is_published   ? published_addresses("::")
                                                                    : published_addresses(agent_ip);
    for (const std::string& host : hosts) {
      text += (text.empty() ? "" : " ") + to_string(ports::Address{host, mapping.host}) + "=" +
              std::to_string(mapping.container) + (mapping.is_published ? "/published" : "") +
              (mapping.is_udp ? "/udp" : "");
    }
  }
  return text;
}

std::string disconnect_script(const std::vector<std::string>& container_ids) {
  std::string script(host_firewall_sh);
  for (const std::string& container_id : container_ids) {
    const std::string name = interface_of(container_id);
    script += "ip link del " + name + " 2>/dev/null\n[ ! -e " + pinned_networks + name +
              " ] || ip netns del " + name + "\n[ -e " + pinned_networks + name + " ] || rm -f " +
              record_of_group(container_id) + "\n";
    script += "rm -rf " + quoted(task_networks_directory + ("/" + container_id)) + "\n";
  }
  return script + close_after_last();
}

std::string repair_script() {
  return std::string(host_firewall_sh) + forward_probe_sh + locked(R"sh(any=
while read -r name _; do
  case $name in synodvx:*) ;; synod*) any=yes ;; esac
done </proc/self/net/dev
[ -n "$any" ] || exit 0
echo containers
open_host || exit
address=$(ip -4 route | awk '$2 == "dev" && $3 ~ /^synod/ && $3 != "synodvx" { print $1; exit }')
[ -z "$address" ] || probe_forwarding "$address"
)sh");
}

std::string network_trial_script() {
  return R"sh(for needed in ip=iproute2 nft=nftables nsenter=util-linux flock=util-linux; do
  command -v "${needed%=*}" >/dev/null ||
    { echo "there is no program '${needed%=*}': install ${needed#*=}" >&2; exit 1; }
done
forward=/proc/sys/net/ipv4/ip_forward
if [ "$(cat $forward)" != 1 ] && [ ! -w $forward ]; then
  echo "net.ipv4.ip_forward is 0 and cannot be changed" >&2
  exit 1
fi
# What one chain drops no other lets through. That of iptables is opened with the first container.
nft list chains 2>/dev/null | while read -r word name hook rest; do
  case "$word $hook $rest" in
    table*) table="$name $hook" ;;
    chain*) chain=$name ;;
    'type hook forward '*'policy drop'*)
      case "$table $chain" in
        'ip filter FORWARD') ! command -v iptables >/dev/null || continue ;;
        ip\ * | inet\ *) ;;
        *) continue ;;
      esac
      ! nft list chain $table "$chain" | grep -q '"synod' || continue
      add="nft insert rule $table $chain"
      echo "the firewall's chain $table $chain keeps them from going out, until you say:" \
        "$add iifname 'synod*' accept; $add oifname 'synod*' ct state established,related accept;" \
        "$add oifname 'synod*' ct status dnat accept"
      break ;;
    'type hook input '*'policy drop'*)
      case "$table $chain" in
        'ip filter INPUT') ! command -v iptables >/dev/null || continue ;;
        ip\ * | inet\ *) ;;
        *) continue ;;
      esac
      ! nft list chain $table "$chain" | grep -q '"synod' || continue
      echo "the firewall's chain $table $chain blocks their DNS and virtual IPs, until you say:" \
        "nft insert rule $table $chain iifname 'synod*' accept"
      break ;;
  esac
done
exec unshare --net /bin/sh -ec )sh" +
         quoted(std::string(host_firewall_sh) +
                "ip link add synodtrial type veth peer name other\nensure_table") +
         "\n";
}

std::vector<std::string> published_addresses(const std::string& agent_ip) {
  if (agent_ip == "0.0.0.0" || agent_ip == "::" || agent_ip == "127.0.0.1") {
    return {agent_ip};
  }
  return {"127.0.0.1", agent_ip};
}

}  // namespace synod::containerizer
