#include "orchestration/services/placement/occupancy.h"

#include <algorithm>

namespace synod::services::placement {
namespace {

// Drops the outer entry with its last task. False: the task was not there.
template <typename Map>
bool erase_task(const std::string& key, const std::string& task, Map* map) {
  const auto found = map->find(key);
  if (found == map->end() || found->second.erase(task) == 0) {
    return false;
  }
  if (found->second.empty()) {
    map->erase(found);
  }
  return true;
}

}  // namespace

bool collide(const HostPort& a, const HostPort& b) {
  const auto both = [&](const char* protocol) {
    return a.protocol.contains(protocol) && b.protocol.contains(protocol);
  };
  const auto is_any = [](const HostPort& port) {
    return port.host_ip.empty() || port.host_ip == "0.0.0.0";
  };
  return a.number != 0 && a.number == b.number && (both("tcp") || both("udp")) &&
         (is_any(a) || is_any(b) || a.host_ip == b.host_ip);
}

void Occupancy::add(const std::string& task, const std::string& agent_id, const std::string& host,
                    const std::vector<std::uint32_t>& ports,
                    const std::vector<HostPort>& requested) {
  agents_[agent_id][task] = ports;
  changed_[agent_id] = ++revision_;
  for (std::size_t i = 0; i < ports.size(); ++i) {
    if (i >= requested.size() || requested[i].number == 0) {
      std::uint32_t& last = last_ports_[agent_id];
      last = std::max(last, ports[i]);
    }
  }
  for (const HostPort& port : requested) {
    if (port.published && port.number != 0) {
      hosts_[host][task].push_back(port);
    }
  }
}

bool Occupancy::remove(const std::string& task, const std::string& agent_id,
                       const std::string& host) {
  if (erase_task(agent_id, task, &agents_)) {
    changed_[agent_id] = ++revision_;
  }
  return erase_task(host, task, &hosts_);
}

const Occupancy::Tasks& Occupancy::tasks_on(const std::string& agent_id) const {
  static const Tasks none;
  const auto found = agents_.find(agent_id);
  return found == agents_.end() ? none : found->second;
}

std::uint32_t Occupancy::last_dynamic_port(const std::string& agent_id) const {
  const auto found = last_ports_.find(agent_id);
  return found == last_ports_.end() ? 0 : found->second;
}

bool Occupancy::is_free(const HostPort& port, const std::string& agent_id,
                        const std::string& host) const {
  static const Published none;
  const auto found = hosts_.find(host);
  const Published& holders = found == hosts_.end() ? none : found->second;
  const auto publishes_it = [&](const auto& holder) {
    return std::ranges::any_of(holder.second,
                               [&](const HostPort& held) { return collide(held, port); });
  };
  const auto was_offered_it = [&](const auto& task) {
    return !holders.contains(task.first) && std::ranges::contains(task.second, port.number);
  };
  return std::ranges::none_of(holders, publishes_it) &&
         std::ranges::none_of(tasks_on(agent_id), was_offered_it);
}

Occupancy Occupancy::around(const std::string& agent_id, const std::string& host) const {
  Occupancy part;
  part.agents_[agent_id] = tasks_on(agent_id);
  if (const auto found = hosts_.find(host); found != hosts_.end()) {
    part.hosts_.insert(*found);
  }
  return part;
}

bool Occupancy::has_changed(const std::string& agent_id, std::uint64_t since) const {
  const auto found = changed_.find(agent_id);
  return found != changed_.end() && found->second > since;
}

}  // namespace synod::services::placement
