#include "server/duties/node_ingress.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <sstream>

#include "network/names/dns/resolv_conf.h"
#include "orchestration/agent/io/piped_program.h"
#include "orchestration/controllers/duties/core/ingress_plan.h"
#include "platform/machine/posix/proc.h"
#include "platform/ports/scope.h"
#include "server/duties/arp_socket.h"
#include "server/duties/ingress_units.sh.h"
#include "server/session/session.h"
#include "server/session/stale_mark.h"

namespace synod::cli {
namespace {

constexpr char keepalived_file[] = "/etc/synod/joined.keepalived";
// The ingress is not ready while it is touched. Not in the ingress's own directory: we are root.
constexpr char cut_off_file[] = "/run/synod-ingress.cut-off";
constexpr Duration arp_tick = Duration::millis(duties::CutOffWatch::tick_ms);
constexpr int arp_probes = 3;

// The check succeeds if the ingress has made the file anew since the last one. The address is a
// /32, so that it is never the source of the node's own connections. keepalived announces it
// seldom, so that a holder with orders wins the clients over one that is cut off.
constexpr char keepalived_template[] = R"(# Written by the agent, for `synod ingress enable`.
global_defs {{
  enable_script_security
  max_auto_priority -1
  dynamic_interfaces
}}
vrrp_script ingress {{
  script "/bin/rm /run/synod-ingress/heartbeat"
  user synod
  interval 1
  fall 2
  init_fail
}}
vrrp_instance synod {{
  version 3
  state BACKUP
  nopreempt
  interface {0}
  virtual_router_id {1}
  priority {2}
  advert_int 0.8
  garp_master_delay 1
  garp_master_refresh 30
  higher_prio_send_advert true
  unicast_src_ip {3}
  check_unicast_src
  unicast_peer {{
{4}  }}
  virtual_ipaddress {{
    {5}/32 dev {6}
  }}
  track_script {{
    ingress
  }}
}}
)";

in_addr ipv4_in(const sockaddr* address) {
  sockaddr_in copy{};
  std::memcpy(&copy, address, sizeof(copy));
  return copy.sin_addr;
}

// The interface of each "10.0.0.1/24", without those of containers.
std::map<std::string, std::string> own_networks() {
  std::map<std::string, std::string> networks;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) {
    return networks;
  }
  for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
    const std::string name = one->ifa_name;
    if (one->ifa_addr != nullptr && one->ifa_addr->sa_family == AF_INET &&
        (one->ifa_flags & IFF_LOOPBACK) == 0 && !name.starts_with("synod")) {
      std::array<char, INET_ADDRSTRLEN> text{};
      const in_addr address = ipv4_in(one->ifa_addr);
      ::inet_ntop(AF_INET, &address, text.data(), text.size());
      networks[fmt::format("{}/{}", text.data(), std::popcount(ipv4_in(one->ifa_netmask).s_addr))] =
          name.substr(0, name.find(':'));
    }
  }
  ::freeifaddrs(all);
  return networks;
}

// The error completes a sentence about this node.
Result<std::string> keepalived_config(const json::Value& order, const std::string& host) {
  const std::string address(order["address"].as_string());
  duties::IngressReport own{.has_keepalived = is_installed("keepalived")};
  std::string to_peers;
  std::string to_clients;
  for (const auto& [network, interface] : own_networks()) {
    own.networks.push_back(network);
    to_peers = network.starts_with(host + "/") ? interface : to_peers;
    to_clients = duties::is_in_network(address, network) ? interface : to_clients;
  }
  const std::string why = to_peers.empty() ? "has no IPv4 interface with the address " + host
                                           : duties::why_cannot_hold(address, own);
  if (!why.empty()) {
    return Error{ErrorCode::unsupported, why};
  }
  std::string peers;
  int rank = 0;
  for (const json::Value& peer : order["peers"].items()) {
    if (peer.as_string() != host && duties::is_ipv4(peer.as_string())) {
      peers += fmt::format("    {}\n", peer.as_string());
      rank += peer.as_string() < host ? 1 : 0;
    }
  }
  // Nodes of different priorities take over at different times.
  const int priority = 250 - 30 * (rank % 8);
  const int router = std::max(1, std::stoi(address.substr(address.rfind('.') + 1)));
  return fmt::format(keepalived_template, to_peers, router, priority, host, peers, address,
                     to_clients);
}

// From keepalived's file, because an agent that starts while it is cut off gets no order.
std::optional<ArpSocket> arp_of_configured_address() {
  std::ifstream config(keepalived_file);
  for (std::string word; config >> word;) {
    if (std::string interface; word.ends_with("/32") && config >> interface >> interface) {
      return ArpSocket(word.substr(0, word.find('/')), interface);
    }
  }
  return std::nullopt;
}

// Enabled, or started: systemd keeps a unit's runtime directory while that runs.
bool is_ingress_unit_wanted() {
  return ::access("/etc/systemd/system/multi-user.target.wants/synod-ingress.service", F_OK) == 0 ||
         ::access("/run/synod-ingress", F_OK) == 0;
}

bool is_own_gateway(const std::string& address) {
  const std::string wanted = fmt::format("{:08X}", ::inet_addr(address.c_str()));
  std::ifstream routes("/proc/net/route");
  for (std::string line, word; std::getline(routes, line);) {
    if (std::istringstream(line) >> word >> word >> word && word == wanted) {
      return true;
    }
  }
  return false;
}

bool is_own_name_server(const std::string& address) {
  return std::ranges::any_of(
      std::array{"/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"}, [&](const char* path) {
        const std::string text = machine::read_kernel_file(path).value_or("");
        return std::ranges::contains(names::dns::name_servers_in(text), address);
      });
}

// Finds out who uses an address, before the master stores it.
class AddressProber {
 public:
  AddressProber(ports::Lane& lane, json::Value order)
      : lane_(lane), order_(std::move(order)), address_(order_["address"].as_string()) {
    std::string to_clients;
    for (const auto& [network, interface] : own_networks()) {
      to_clients = duties::is_in_network(address_, network) ? interface : to_clients;
    }
    arp_.emplace(address_, to_clients);
    probe(arp_probes);
  }

  const json::Value& order() const { return order_; }
  // Null until it is known.
  const json::Value& result() const { return result_; }

 private:
  void probe(int left) {
    if (left > 0) {
      arp_->probe();
      lane_.after(arp_tick, scope_.wrap([this, left] { probe(left - 1); }));
      return;
    }
    const std::set<std::string> holders = arp_->receive().holders;
    arp_.reset();
    result_ =
        json::Value::object({{"id", order_["id"]},
                             {"gateway", is_own_gateway(address_)},
                             {"name_server", is_own_name_server(address_)},
                             {"holders", json::Value::Array(holders.begin(), holders.end())}});
  }

  ports::Lane& lane_;
  const json::Value order_;
  const std::string address_;
  std::optional<ArpSocket> arp_;
  json::Value result_;
  ports::Scope scope_;
};

class NodeIngress final : public NodeDuty {
 public:
  explicit NodeIngress(Node node) : node_(std::move(node)) {
    if (node_.has_units) {
      arp_ = arp_of_configured_address();
      tick();
    }
  }

  json::Value report() const override {
    json::Value all = json::Value::object(
        {{"units", node_.has_units},
         {"keepalived", is_installed("keepalived")},
         {"enabled", node_.has_units && is_ingress_unit_wanted()},
         {"serves", is_recently_touched("/run/synod-ingress/listening", node_.lane.wall())},
         {"problem", failure_.empty() ? obstacle_ : failure_}});
    json::Value networks = json::Value::array();
    for (const auto& [network, interface] : own_networks()) {
      if (network == address_ + "/32") {
        all.set("holds", address_);
      } else if (!network.ends_with("/32")) {
        networks.push(network);
      }
    }
    const std::set<std::string> macs = own_mac_addresses();
    return all.set("networks", std::move(networks))
        .set("macs", json::Value::Array(macs.begin(), macs.end()))
        .set("probe", prober_ ? prober_->result() : json::Value());
  }

  void follow(const json::Value& order, const std::string& host) override {
    address_ = order["address"].as_string();
    const auto config = address_.empty() ? std::string() : keepalived_config(order, host);
    obstacle_ = config ? "" : config.error().message;
    const std::vector<std::string> command =
        order["run"].as_bool() ? std::vector<std::string>{"sh", "-c", ingress_units_sh,
                                                          "sh", "on", config ? *config : ""}
                               : ingress_off_command();
    if (node_.has_units && command != applied_ && (script_ == nullptr || !script_->is_busy())) {
      apply(command);
    }
    if (const json::Value& probe = order["probe"]; probe.is_null()) {
      prober_.reset();
    } else if (!prober_ || prober_->order() != probe) {
      prober_.emplace(node_.lane, probe);
    }
    cut_off_.on_order();
    if (arp_ && own_networks().contains(address_ + "/32")) {
      arp_->claim();
    }
  }

 private:
  void tick() {
    node_.lane.after(arp_tick, scope_.wrap([this] { tick(); }));
    const ArpSocket::Heard heard = arp_ ? arp_->receive() : ArpSocket::Heard();
    cut_off_.on_tick(heard.is_claimed, !heard.holders.empty());
    const bool yielded = std::exchange(yields_, arp_ && cut_off_.must_yield());
    if (yields_) {
      touch(cut_off_file, node_.lane.wall());
      arp_->probe();
    } else if (yielded) {
      std::remove(cut_off_file);
    }
    if (yields_ && !yielded) {
      node_.lane.log().warning("agent", "cut off: leaving the ingress's address to the majority");
    }
  }

  void apply(const std::vector<std::string>& command) {
    const auto end = [this, command](const Result<Bytes>& outcome) {
      failure_ = outcome ? "" : "cannot change its units: " + outcome.error().message;
      applied_ = outcome ? command : std::vector<std::string>();
      arp_ = arp_of_configured_address();
    };
    ports::ProcessSpec spec;
    spec.argv = command;
    spec.env = own_environment();
    spec.directory = "/";
    auto started = agent::PipedProgram::start(node_.lane, node_.machine.processes(), spec,
                                              agent::PipedProgram::Direction::reads_output);
    if (!started) {
      return end(started.error());
    }
    script_ = *std::move(started);
    script_->read(end);
  }

  const Node node_;
  std::string address_;
  std::string obstacle_;  // to holding the address
  std::string failure_;   // of the script
  std::vector<std::string> applied_;
  std::unique_ptr<agent::PipedProgram> script_;
  std::optional<ArpSocket> arp_;
  std::optional<AddressProber> prober_;
  duties::CutOffWatch cut_off_;
  bool yields_ = false;
  ports::Scope scope_;
};

}  // namespace

std::unique_ptr<NodeDuty> make_node_ingress(const NodeDuty::Node& node) {
  return std::make_unique<NodeIngress>(node);
}

std::vector<std::string> ingress_off_command() {
  return {"sh", "-c", ingress_units_sh, "sh", "off"};
}

}  // namespace synod::cli
