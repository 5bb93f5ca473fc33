// Who may connect to the tasks of this machine, and to virtual IPs from here.
//
// Invariants  P1 a task admits its own namespace, the nodes' own programs, and what a rule names.
//             P2 all machines give a namespace the same number, and different users different ones.
//             P3 nothing in it depends on the tasks of other machines.
// Source      docs/network-policy.md; docs/decisions/network.md, "Closed namespaces".
// Purity      Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "network/names/core/allow_rules.h"
#include "network/names/core/table.h"

namespace synod::dataplane {

// Of one executor, as the agent lists it.
struct TaskNetwork {
  std::string path;  // of its app, job or role; "/": it is the administrators', and has no limits
  std::string user;
  std::vector<std::string> tasks = {};
  std::set<std::uint16_t> ports = {};  // of the machine
  std::vector<std::string> interfaces = {};
};

// Stands for a namespace in connections and packets; 0: none.
using CallerNumber = std::uint16_t;
// Of a task that is too new for the table or the agent's list.
inline constexpr CallerNumber unknown_caller = 0x7fff;

struct Callers {
  bool everybody = false;  // the port is published
  bool all_namespaces = false;
  std::set<CallerNumber> numbers;
  std::set<std::string> networks;  // outside the cluster
};

// What several ports, interfaces or addresses may have in common.
struct Guard {
  enum class Kind : std::uint8_t {
    tasks,        // their assigned ports and their containers
    user,         // the other ports of a namespace's processes
    virtual_ip,   // of an app with rules
    virtual_ips,  // of a namespace's other apps
  };
  Kind kind = Kind::tasks;
  std::string path;  // of the app or the namespace
  CallerNumber own = 0;
  bool is_top_level = false;
  std::map<names::core::PortSpan, Callers> rules = {};
};

struct UserSpan {
  std::uint32_t first = 0;
  std::uint32_t last = 0;

  friend auto operator<=>(const UserSpan&, const UserSpan&) = default;
};

struct PolicyPlan {
  std::map<std::string, CallerNumber> namespaces;
  std::set<CallerNumber> top_level;  // they admit each other
  std::set<CallerNumber> reach_all;
  std::map<CallerNumber, std::set<std::string>> link_local;  // what each may reach there
  // Who calls.
  std::map<UserSpan, CallerNumber> users;
  std::map<std::string, CallerNumber> interfaces;
  // What is called, each with an index into `guards`.
  std::vector<Guard> guards;
  std::map<std::string, std::size_t> by_interface;
  std::map<std::uint16_t, std::size_t> by_port;
  std::map<UserSpan, std::size_t> by_user;
  std::map<std::string, std::size_t> by_virtual_ip;
};

struct PolicyMachine {
  // nullopt: it has no such account, or that is not for tasks alone.
  std::function<std::optional<std::uint32_t>(const std::string& user)> uid_of;
  std::function<std::string(const names::core::Row&)> virtual_ip_of;  // "": it has none
};

// "/shop" of "/shop/web".
std::string namespace_of(std::string_view path);

PolicyPlan plan_policy(const names::core::Table& table, const std::vector<TaskNetwork>& tasks,
                       const PolicyMachine& machine);

// As the kernel decides. `caller` 0: it is outside the cluster, at `address`.
bool admits(const PolicyPlan& plan, const Guard& guard, CallerNumber caller,
            const std::string& address, std::uint16_t port);

}  // namespace synod::dataplane
