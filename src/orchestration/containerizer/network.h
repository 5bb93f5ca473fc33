// Networks of containers' own: an address, a way out, and ports of this machine that lead in.
//
// Each container has a pair of interfaces, one end on this machine, and a route to its address: the
// kernel takes both away with the container's last process, and refuses a second route to an
// address, so that nobody keeps books. Beside them there is one table of rules for all.
//
// Source  docs/decisions/network.md; ip(8), nft(8).
// Purity  Texts of shell scripts, which others run as root.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "orchestration/containerizer/container.h"
#include "platform/base/result.h"

namespace synod::containerizer {

// "10.87" of "10.87.0.0/16", the only size there is.
Result<std::string> network_prefix(const std::string& network);

struct NetworkAddresses {
  std::string prefix;  // "10.87": the gateway is 10.87.0.1
  // "10.130.5": containers have addresses of this /24, which other machines route here. Empty: they
  // have addresses that begin with `prefix`.
  std::string overlay_prefix = {};
  std::string resolver = {};  // their only name server; empty: they use the machine's
};

// Run in the container's directory while its runtime creates it. It does the part of connect_script
// that needs no container, and which that does itself if this has not.
std::string open_host_script(const NetworkAddresses& addresses);
// Run in the container's directory, with the pid of a process in its network namespace, or with the
// namespace's file. Says the address on stdout. `hostname` is put into its `hosts`; empty: nothing
// is. Containers with the same `task_name` get the same address where that is free.
std::string connect_script(const std::string& container_id, const NetworkAddresses& addresses,
                           const std::string& hostname, const std::string& task_name = "");
// The same for a namespace in which no program runs: only its interface, address and routes.
std::string link_script(const std::string& id, const NetworkAddresses& addresses);
std::string unlink_script(const std::string& id);
// One that tasks of a group share. No process holds it: each of them may end before the others do.
struct GroupNetwork {
  std::string file;       // by which it is entered
  std::string directory;  // with `address`, `hosts` and `resolv.conf`
  std::string script;     // makes it, unless it is there
};
GroupNetwork group_network(const std::string& container_id, const std::string& directory,
                           const NetworkAddresses& addresses, const std::string& hostname);
// In place of connect_script, for a container that joins it.
std::string join_script(const GroupNetwork& network, const std::string& hostname);
// "127.0.0.1:31000=80 [::]:53=53/published/udp": what its executor leads into it.
std::string ports_text(const std::vector<PortMapping>& ports, const std::string& agent_ip);

// Where the scripts of groups are run, a file in this directory is named after each group whose
// network namespace this agent has made and not removed.
inline constexpr char group_networks_directory[] = "groups";
// There too: the directory of each task without an image that has such a network for itself.
inline constexpr char task_networks_directory[] = "tasks";
// Takes away what may be left of these containers or groups, and what is there for all when no
// other is left.
std::string disconnect_script(const std::vector<std::string>& container_ids);
// Puts back the rules that a firewall's start or reload has removed. Without containers it does
// nothing and prints nothing.
std::string repair_script();
// Fails on a machine that cannot do it, with the reason on stderr. Touches nothing of the machine.
// What stands in the way of containers that go out it says on stdout.
std::string network_trial_script();

// Where mapped ports listen for an agent that listens at `agent_ip`: to hosts that do not reach the
// agent they are as closed as it is.
std::vector<std::string> published_addresses(const std::string& agent_ip);

}  // namespace synod::containerizer
