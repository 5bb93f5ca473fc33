// Which nodes run the ingress. They elect the holder of its address among themselves, by VRRP.
//
// Invariants  I1 A node that may still run VRRP stays a peer until it is removed. Otherwise it
//                would hear nobody, and take the address.
//             I2 Silence changes nothing.
//             I3 A node sets its own attributes, so they alone give no worker the keys.
// Purity      Functions of their arguments.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace synod::duties {

struct IngressSetting {
  bool is_enabled = false;
  std::string address = {};    // empty: none
  std::string attribute = {};  // NAME:VALUE of its nodes; empty: the control plane
  std::set<std::string> hosts = {};
  std::set<std::string> peers = {};
  bool is_exclusive = false;  // no other node gets the keys of certificates
};

// What a node has found out about an address that is not yet stored.
struct AddressProbe {
  bool is_gateway = false;
  bool is_name_server = false;
  std::set<std::string> holders = {};  // MAC addresses
};

struct IngressReport {
  bool has_units = false;
  bool has_keepalived = false;
  bool serves = false;
  bool holds_address = false;
  std::vector<std::string> networks = {};  // "10.0.0.1/24"
  std::string problem = {};
  std::set<std::string> macs = {};
  std::optional<AddressProbe> probe = {};
};

struct IngressNode {
  std::string name;
  bool is_control_plane = false;
  bool is_spare = false;
  bool is_leaving = false;
  std::optional<std::set<std::string>> attributes = {};  // nullopt while it has no agent
  std::optional<IngressReport> report = {};              // nullopt while it is silent
};
using IngressNodes = std::map<std::string, IngressNode>;  // by host

IngressSetting choose_hosts(IngressSetting setting, const IngressNodes& nodes);
// Whether all ingresses that run are among its hosts.
bool has_all_ingresses(const IngressSetting& setting, const IngressNodes& nodes);
// Why a new setting cannot work on its hosts; empty if it can.
std::string why_refused(const IngressSetting& setting, const IngressNodes& nodes);
// Who uses the setting's address already; empty: nobody. nullopt: a host is still probing.
std::optional<std::string> why_taken(const IngressSetting& setting, const IngressNodes& nodes);
// Empty if all is well. Silent nodes are reported elsewhere.
std::string ingress_problem(const IngressSetting& setting, const IngressNodes& nodes);
// Why this node cannot hold the address; empty if it can.
std::string why_cannot_hold(const std::string& address, const IngressReport& report);

// Whether a node must leave the address to the majority. Silence alone is no reason: the last
// survivor hears nobody either. Time is counted in ticks, so a pause of the node is none.
class CutOffWatch {
 public:
  static constexpr int tick_ms = 500;

  // The leading master has answered.
  void on_order() { *this = {}; }
  // `is_claimed`: by a holder that has just got an order. `is_held`: by any other machine.
  void on_tick(bool is_claimed, bool is_held);
  bool must_yield() const;

 private:
  int claims_ = 0;  // since our last order; all nodes ask equally often
  int unheld_ticks_ = 0;
};

bool is_ipv4(std::string_view address);
// Whether it is the address of a host in "10.0.0.1/24".
bool is_in_network(std::string_view address, std::string_view network);

}  // namespace synod::duties
