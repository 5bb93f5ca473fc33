#include "network/dataplane/overlay.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "network/dataplane/overlay_routes.sh.h"
#include "network/dataplane/tunnel_plan.h"

namespace synod::dataplane {
namespace {

using names::core::IpRange;

// Heals what others have removed, and retries what failed.
constexpr Duration overlay_refresh_interval = Duration::seconds(30);
// Callers of a lost node's containers fail at once for so long, and do not wait for a timeout.
constexpr Duration departed_subnet_closed_for = Duration::seconds(3600);
constexpr int vxlan_overhead_bytes = 50;

std::string overlay_mac(const std::string& machine) {
  const std::uint32_t address = names::core::parse_ipv4(machine).value_or(0);
  return fmt::format("02:57:{:02x}:{:02x}:{:02x}:{:02x}", address >> 24, address >> 16 & 255,
                     address >> 8 & 255, address & 255);
}

// The device learns nothing by itself. A node is reached at its address and at its subnet's first.
std::string neighbors_script(const Subnets& peers, const std::set<std::string>& nodes) {
  std::string neighbors;
  std::string destinations;
  const auto add_neighbor = [&neighbors](const std::string& address, const std::string& node) {
    neighbors += fmt::format("neigh replace {} lladdr {} dev synodvx nud permanent\n", address,
                             overlay_mac(node));
  };
  for (const std::string& node : nodes) {
    add_neighbor(node, node);
    destinations += fmt::format("fdb replace {} dev synodvx dst {}\n", overlay_mac(node), node);
  }
  for (const auto& [peer, subnet] : peers) {
    add_neighbor(subnet.at(0), peer);
  }
  return fmt::format("ip -batch - <<END\n{}END\nbridge -batch - <<END\n{}END\n", neighbors,
                     destinations);
}

// Idempotent. Only the agents' addresses may send into the overlay, and not their containers,
// which are masqueraded as these.
std::string overlay_script(const IpRange& own, const std::string& machine, const Subnets& peers,
                           const std::set<std::string>& nodes,
                           const std::map<std::string, Instant>& departed) {
  std::set<std::string> closed{to_string(own)};
  for (const auto& [subnet, since] : departed) {
    closed.insert(subnet);
  }
  std::string senders = machine;
  for (const std::string& node : nodes) {
    senders += ", " + node;
  }
  std::string subnets;
  for (const auto& [peer, subnet] : peers) {
    subnets += " " + to_string(subnet);
    closed.erase(to_string(subnet));
  }
  return fmt::format(
      R"sh(set -e
{functions}
# Behind NAT no interface has the address, and one that is routed may be on any interface.
source=
[ -z "$(ip -o -4 addr show to {machine}/32)" ] || source="local {machine}"
device=$(ip -o route get {any_peer} 2>/dev/null | sed -n '1s/.* dev \([^ ]*\).*/\1/p')
mtu=$(ip -o link show dev "$device" 2>/dev/null | sed -n 's/.* mtu \([0-9]*\).*/\1/p')
[ "$device" != lo ] || mtu=
nft -f - <<END
add table ip synod_overlay
delete table ip synod_overlay
table ip synod_overlay {{
  chain senders {{
    type filter hook input priority -1
    udp dport {port} ip saddr != {{ {senders} }} drop
  }}
  chain containers {{
    type filter hook forward priority -1
    iifname "synod*" ip daddr {{ {senders} }} udp dport {port} drop
  }}
}}
END
if ! ip -o addr show dev synodvx 2>/dev/null | grep -qF ' {own}/32 ' ||
  ! ip -d -o link show synodvx | grep -qw gbp; then
  hold_overlay '{subnets}'
  ip link del synodvx 2>/dev/null || true
  # Source NAT in the tunnel would spoil a checksum, and WireGuard has its own.
  ip link add synodvx address {mac} type vxlan id 87 $source dstport {port} nolearning noudpcsum gbp
  ip addr add {own}/32 dev synodvx
fi
# The first packets of tasks' connections to other machines pass here too (policy_rules.h).
echo 2 2>/dev/null >/proc/sys/net/ipv4/conf/synodvx/rp_filter || true
ip -batch - <<END
link set synodvx ${{mtu:+mtu $((mtu - {overhead}))}} up
route replace default dev synodvx table {port} proto kernel
END
{neighbors}route_overlay '{subnets}' '{closed}' '{senders}'
)sh",
      fmt::arg("machine", machine),
      fmt::arg("any_peer", peers.empty() ? machine : peers.begin()->first),
      fmt::arg("port", overlay_port), fmt::arg("senders", senders),
      fmt::arg("mac", overlay_mac(machine)), fmt::arg("own", own.at(0)),
      fmt::arg("closed", fmt::join(closed, " ")),
      fmt::arg("neighbors", neighbors_script(peers, nodes)),
      fmt::arg("functions", overlay_routes_sh), fmt::arg("subnets", subnets),
      fmt::arg("overhead", vxlan_overhead_bytes + tunnel_overhead_bytes));
}

}  // namespace

OverlayPeers overlay_peers(const names::core::Table& table, const IpRange& range,
                           const std::string& machine, const IpRange& own, const Subnets& before) {
  // The best claim first: ours, then one that we honour already, then by address.
  std::map<std::pair<int, std::string>, IpRange> claims{{{0, machine}, own}};
  for (auto row = table.rows().lower_bound(agent_rows);
       row != table.rows().end() && row->first.starts_with(agent_rows); ++row) {
    const auto& labels = row->second.app.labels;
    for (const auto& [id, agent] : row->second.instances) {
      const auto subnet =
          overlay_subnet(range, agent.address, labels.contains(id) ? labels.at(id) : "");
      if (subnet && agent.address != machine) {
        const bool is_honoured =
            before.contains(agent.address) && before.at(agent.address) == *subnet;
        claims.try_emplace({is_honoured ? 1 : 2, agent.address}, *subnet);
      }
    }
  }
  OverlayPeers peers;
  std::map<std::uint32_t, std::string> owners;
  for (const auto& [claim, subnet] : claims) {
    const std::string& address = claim.second;
    const std::string& owner = owners.try_emplace(subnet.first, address).first->second;
    if (owner != address) {
      peers.conflict = fmt::format(
          "{} is not connected: {} has its subnet {}; give it another --container_subnet", address,
          owner, to_string(subnet));
    } else if (address != machine) {
      peers.machines.emplace(address, subnet);
    }
  }
  return peers;
}

Overlay::Overlay(ports::Lane& lane, ports::Processes& processes, names::Directory& directory,
                 const IpRange& range, std::string machine, const std::string& assigned_subnet)
    : lane_(lane),
      processes_(processes),
      directory_(directory),
      range_(range),
      machine_(std::move(machine)),
      own_(overlay_subnet(range, machine_, assigned_subnet).value_or(range)) {
  directory_.add(*this);
  if (directory_.is_known()) {
    // At once: the first rules of a successor replace complete ones, and depend on reaches().
    peers_ = overlay_peers(directory_.table(), range_, machine_, own_, {}).machines;
    apply_later(Duration());
  }
}

Overlay::~Overlay() {
  directory_.remove(*this);
  lane_.cancel(timer_);
}

bool Overlay::reaches(const names::core::Instance& instance) const {
  return peers_.contains(instance.address) &&
         peers_.at(instance.address).contains(instance.container_address.value_or(""));
}

void Overlay::on_change(const names::core::Change& change) {
  if (changes_nodes(change)) {
    apply_later(Duration());
  }
}

void Overlay::apply_later(Duration delay) {
  is_stale_ = command_ != nullptr;
  if (!is_frozen_ && !is_stale_) {
    lane_.cancel(timer_);
    timer_ = lane_.after(delay, [this] { apply(); });
  }
}

void Overlay::apply() {
  OverlayPeers peers = overlay_peers(directory_.table(), range_, machine_, own_, peers_);
  for (const auto& [peer, subnet] : peers_) {
    departed_[to_string(subnet)] = lane_.now();
  }
  for (const auto& [peer, subnet] : peers.machines) {
    departed_.erase(to_string(subnet));
  }
  std::erase_if(departed_, [&](const auto& one) {
    return lane_.now() - one.second >= departed_subnet_closed_for;
  });
  if (std::exchange(peers_, peers.machines) != peers.machines && peers_changed_) {
    peers_changed_();
  }
  report(peers.conflict, &conflict_);
  // Also those without a subnet, such as unreachable ones: their processes still connect.
  std::set<std::string> nodes = plan_tunnel(directory_.table(), {machine_, "", "", {}}).encrypted;
  nodes.insert_range(std::views::keys(peers_));
  command_ = std::make_unique<Command>(
      lane_, processes_, std::vector<std::string>{"/bin/sh"},
      overlay_script(own_, machine_, peers_, nodes, departed_), [this](const Status& status) {
        command_.reset();
        report(status ? "" : status.error().message, &failure_);
        apply_later(is_stale_ ? Duration() : overlay_refresh_interval);
      });
}

void Overlay::report(const std::string& trouble, std::string* last) {
  if (std::exchange(*last, trouble) != trouble && !trouble.empty()) {
    lane_.log().error("dataplane", "container overlay: {}", trouble);
  }
}

void Overlay::freeze() {
  is_frozen_ = true;
  command_.reset();
  lane_.cancel(timer_);
}

void Overlay::uninstall(std::function<void()> done) {
  if (is_frozen_) {
    timer_ = lane_.after(Duration(), std::move(done));
    return;
  }
  freeze();
  command_ = std::make_unique<Command>(
      lane_, processes_, std::vector<std::string>{"/bin/sh"},
      "ip link del synodvx\nip route flush proto 89\nnft delete table ip synod_overlay\n",
      [done = std::move(done)](const Status&) { done(); });
}

}  // namespace synod::dataplane
