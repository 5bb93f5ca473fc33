#include "orchestration/controllers/nodes/machines.h"

#include "network/names/core/subnets.h"
#include "orchestration/controllers/nodes/core/control_plane.h"
#include "platform/access/digest.h"

namespace synod::nodes {
namespace {

using names::core::IpRange;

// All records share a znode of 1 MiB. Further nodes work without one.
constexpr std::size_t machines_max = 2000;
constexpr std::size_t machine_text_max = 63;
// After a join that was given up, or `drain --gone`.
constexpr Duration kept_without_agent_for = Duration::seconds(3600);

std::string subnet_at(const StoredNodes& stored, const std::string& host,
                      const std::string& assigned = "") {
  const auto range = names::core::parse_ip_range(stored.overlay);
  const auto subnet = range ? overlay_subnet(*range, host, assigned) : std::nullopt;
  return subnet ? to_string(*subnet) : "";
}

std::set<std::string> taken_subnets(const Records& records) {
  std::set<std::string> taken;
  for (const auto& [host, machine] : records.machines) {
    taken.insert(machine.subnet);
  }
  return taken;
}

// If possible the one that follows from its address.
std::string free_subnet(const StoredNodes& stored, const std::string& host) {
  std::set<std::string> taken = taken_subnets(stored.records);
  std::string usual = subnet_at(stored, host);
  if (usual.empty() || !taken.contains(usual)) {
    return usual;
  }
  for (const auto& [other, machine] : stored.records.machines) {
    taken.insert(to_string(IpRange{names::core::parse_ipv4(other).value_or(0) & ~255U, 24}));
  }
  const IpRange range = names::core::parse_ip_range(stored.overlay).value_or(IpRange());
  for (std::uint32_t end = range.size(); end >= 256; end -= 256) {
    if (std::string one = to_string(IpRange{range.first + end - 256, 24}); !taken.contains(one)) {
      return one;
    }
  }
  return "";
}

// One agent for each host: a connected one first, then the one on record.
std::map<std::string, const SeenAgent*> agents_by_host(
    const std::vector<SeenAgent>& agents, const std::map<std::string, std::string>& recorded) {
  const auto rank = [&recorded](const SeenAgent& one) {
    return std::pair(one.is_connected, recorded.contains(one.says.agent));
  };
  std::map<std::string, const SeenAgent*> best;
  for (const SeenAgent& one : agents) {
    const auto known = recorded.find(one.says.agent);
    const SeenAgent*& chosen =
        best[one.is_connected || known == recorded.end() ? one.host : known->second];
    if (chosen == nullptr || rank(one) > rank(*chosen)) {
      chosen = &one;
    }
  }
  best.erase("");
  return best;
}

void describe(Machine& machine, const Machine& says) {
  if (machine.id.empty()) {
    machine.id = access::to_hex(access::sha256(says.agent)).substr(0, 12);
  }
  machine.agent = says.agent.substr(0, machine_text_max);
  machine.name = says.name.substr(0, machine_text_max);
  machine.region = says.region.substr(0, machine_text_max);
  machine.zone = says.zone.substr(0, machine_text_max);
}

// A record follows its agent to another address. Two nodes may have exchanged theirs.
void follow_moves(Records& records, const std::map<std::string, const SeenAgent*>& seen,
                  const std::map<std::string, std::string>& recorded) {
  std::map<std::string, Machine> moved;
  for (const auto& [host, agent] : seen) {
    if (const auto before = recorded.find(agent->says.agent);
        before != recorded.end() && before->second != host) {
      moved[host] = records.machines[before->second];
      records.machines.erase(before->second);
      // A worker's word changes nothing in the control plane.
      if (records.nodes.contains(before->second) && records.nodes.contains(host)) {
        Node& former = records.nodes.at(before->second);
        former.is_vacated = true;
        records.nodes.at(host).preference = std::exchange(former.preference, Preference::automatic);
      }
    }
  }
  for (const auto& [host, machine] : moved) {
    records.machines[host] = machine;
  }
}

// Takes the subnet from a record whose agent the master has forgotten, as after a restore.
bool release(Records& records, const std::map<std::string, const SeenAgent*>& seen,
             const std::string& subnet) {
  for (auto& [host, machine] : records.machines) {
    if (machine.subnet == subnet && !machine.agent.empty() && !seen.contains(host)) {
      machine.subnet.clear();
      return true;
    }
  }
  return false;
}

}  // namespace

std::vector<std::string> track_machines(StoredNodes& stored, const std::vector<SeenAgent>& agents,
                                        Instant now, Timers& timers) {
  Records& records = stored.records;
  std::map<std::string, std::string> recorded;  // hosts, by agent
  for (const auto& [host, machine] : records.machines) {
    recorded[machine.agent] = host;
  }
  const auto seen = agents_by_host(agents, recorded);
  follow_moves(records, seen, recorded);
  std::erase_if(records.machines, [&](const auto& one) {
    const std::string condition = "no agent " + one.first;
    return held_for(timers, condition,
                    !seen.contains(one.first) && !records.nodes.contains(one.first),
                    now) >= kept_without_agent_for &&
           timers.erase(condition) != 0;
  });
  std::set<std::string> taken = taken_subnets(records);
  std::vector<std::string> conflicts;
  for (const auto& [host, agent] : seen) {
    if (records.machines.contains(host) ? !agent->is_connected
                                        : records.machines.size() >= machines_max) {
      continue;
    }
    Machine& machine = records.machines[host];
    describe(machine, agent->says);
    const std::string used = subnet_at(stored, host, agent->says.subnet);
    if (taken.insert(used).second || (machine.subnet != used && release(records, seen, used))) {
      machine.subnet = used;
    } else if (machine.subnet != used && agent->is_connected) {
      conflicts.push_back(host);
    }
  }
  // Only now: it must not get one that a later agent of the list uses.
  for (const std::string& host : conflicts) {
    add_machine(stored, host);
  }
  return conflicts;
}

bool add_machine(StoredNodes& stored, const std::string& host) {
  auto& machines = stored.records.machines;
  if (machines.contains(host) ? !machines.at(host).subnet.empty()
                              : machines.size() >= machines_max) {
    return true;
  }
  const std::string subnet = free_subnet(stored, host);
  if (subnet.empty() && !subnet_at(stored, host).empty()) {
    return false;
  }
  machines[host].subnet = subnet;
  return true;
}

Status change_overlay(StoredNodes& stored, const std::string& range) {
  const auto fault = [&range](const std::string& why) {
    return Error{ErrorCode::invalid_argument, "the overlay network " + range + " " + why};
  };
  const auto parsed = names::core::parse_ip_range(range);
  if (!parsed || parsed->prefix < 8 || parsed->prefix > 20) {
    return fault("must be a /8 to /20 network, such as 10.128.0.0/9");
  }
  for (const char* reserved : {"10.87.0.0/16", "127.0.0.0/8", "224.0.0.0/4", "240.0.0.0/4"}) {
    if (parsed->overlaps(names::core::parse_ip_range(reserved).value_or(IpRange()))) {
      return fault(std::string("overlaps ") + reserved + ", which is reserved");
    }
  }
  if (range == stored.overlay) {
    return {};
  }
  StoredNodes changed = stored;
  changed.overlay = range;
  for (auto& [host, machine] : changed.records.machines) {
    machine.subnet.clear();
  }
  for (const auto& [host, machine] : stored.records.machines) {
    const auto address = names::core::parse_ipv4(host);
    if (!address || parsed->overlaps(IpRange{*address, 32})) {
      return fault(address ? "contains the node " + host : "needs IPv4 addresses, not " + host);
    }
    if (!add_machine(changed, host)) {
      return fault("has fewer subnets than the cluster has nodes");
    }
  }
  stored = std::move(changed);
  return {};
}

std::string assigned_subnet(const StoredNodes& stored, const std::string& host) {
  const auto found = stored.records.machines.find(host);
  return found == stored.records.machines.end() || found->second.subnet == subnet_at(stored, host)
             ? ""
             : found->second.subnet;
}

std::vector<std::string> hosts_called(const Records& records, const std::string& which) {
  if (records.machines.contains(which) || records.nodes.contains(which)) {
    return {which};
  }
  std::vector<std::string> hosts;
  for (const auto& [host, one] : records.machines) {
    if (!which.empty() && (one.id == which || one.agent == which || one.name == which)) {
      hosts.push_back(host);
    }
  }
  return hosts;
}

std::string name_of_host(const Records& records, const std::string& host) {
  const auto found = records.machines.find(host);
  return found == records.machines.end() || found->second.name.empty() ? host : found->second.name;
}

}  // namespace synod::nodes
