#include "orchestration/services/forecast/failure_domains.h"

#include <algorithm>
#include <map>
#include <utility>

namespace synod::services::forecast {
namespace {

bool is_local_host(const std::string& host) {
  return host.starts_with("127.") || host == "::1" || host == "localhost";
}

void count_server(const Server& server, ControlPlane* plane) {
  plane->voters += server.is_up && server.role == Server::Role::voter ? 1 : 0;
  plane->masters += server.is_up && server.role == Server::Role::master ? 1 : 0;
  plane->schedulers += server.is_up && server.role == Server::Role::scheduler ? 1 : 0;
}

std::vector<FailureDomain> zones_of(const std::vector<FailureDomain>& nodes,
                                    const Snapshot& snapshot) {
  std::map<std::string, const FailureDomain*> node_of_agent;
  for (const FailureDomain& node : nodes) {
    for (const std::string& agent : node.agents) {
      node_of_agent[agent] = &node;
    }
  }
  std::map<std::string, std::map<std::string, const FailureDomain*>> by_zone;
  for (const placement::Node& agent : snapshot.nodes) {
    if (const auto node = node_of_agent.find(agent.id);
        node != node_of_agent.end() && !agent.zone().empty()) {
      by_zone[agent.zone()].emplace(node->second->name, node->second);
    }
  }
  std::vector<FailureDomain> zones;
  for (const auto& [name, members] : by_zone) {
    FailureDomain& zone = zones.emplace_back(FailureDomain{name, true});
    for (const auto& [node_name, node] : members) {
      zone.agents.insert(node->agents.begin(), node->agents.end());
      zone.servers.voters += node->servers.voters;
      zone.servers.masters += node->servers.masters;
      zone.servers.schedulers += node->servers.schedulers;
    }
  }
  return zones;
}

}  // namespace

const FailureDomain* Topology::find(const std::string& name) const {
  if (const auto node = std::ranges::find(nodes, name, &FailureDomain::name); node != nodes.end()) {
    return &*node;
  }
  if (const auto zone = std::ranges::find(zones, name, &FailureDomain::name); zone != zones.end()) {
    return &*zone;
  }
  const auto node = std::ranges::find_if(
      nodes, [&](const FailureDomain& one) { return one.aliases.contains(name); });
  return node == nodes.end() ? nullptr : &*node;
}

ControlPlane Topology::left_without(const FailureDomain& domain) const {
  return {up.voters - domain.servers.voters, up.masters - domain.servers.masters,
          up.schedulers - domain.servers.schedulers};
}

bool Topology::works_without(const FailureDomain& domain) const {
  const ControlPlane left = left_without(domain);
  const ControlPlane& lost = domain.servers;
  return (lost.voters == 0 || has_quorum(left)) && (lost.masters == 0 || left.masters != 0) &&
         (lost.schedulers == 0 || left.schedulers != 0);
}

Topology topology_of(const std::vector<Server>& servers, const Snapshot& snapshot) {
  std::map<std::string, std::string> address_of;  // other servers may go by an agent's hostname
  for (const Server& server : servers) {
    if (server.role == Server::Role::agent && !is_local_host(server.host)) {
      address_of.emplace(server.hostname, server.host);
    }
  }
  Topology topology;
  std::map<std::string, FailureDomain> machines;
  for (const Server& server : servers) {
    const bool is_local = is_local_host(server.host);
    const auto known = address_of.find(server.host);
    const std::string& host = known == address_of.end() ? server.host : known->second;
    FailureDomain& machine = machines[is_local ? server.name + " " + server.agent_id : host];
    if (machine.name.empty() || (server.role == Server::Role::agent && machine.agents.empty())) {
      machine.name = is_local || server.role == Server::Role::agent ? server.name : host;
    }
    machine.aliases.insert({server.name, server.agent_id});
    if (!is_local) {
      machine.aliases.insert({host, server.hostname});
    }
    machine.aliases.erase("");
    if (server.role == Server::Role::agent) {
      machine.agents.insert(server.agent_id);
    }
    count_server(server, &machine.servers);
    count_server(server, &topology.up);
    topology.voters += server.role == Server::Role::voter ? 1 : 0;
  }
  for (auto& [key, machine] : machines) {
    topology.nodes.push_back(std::move(machine));
  }
  std::ranges::stable_sort(topology.nodes, {}, &FailureDomain::name);
  topology.zones = zones_of(topology.nodes, snapshot);
  return topology;
}

}  // namespace synod::services::forecast
