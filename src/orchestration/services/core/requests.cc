#include "orchestration/services/core/requests.h"

#include <algorithm>

#include "orchestration/resources/features.h"
#include "orchestration/services/core/eviction/rule.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/replicated.h"
#include "orchestration/services/core/storage/unknown_volumes.h"

namespace synod::services::core {

std::vector<resources::Quantity> resources_of(const App& app) {
  return {{"cpus", app.cpus_milli}, {"mem", app.mem_milli}, {"disk", app.disk_milli}};
}

std::vector<placement::HostPort> host_ports_of(const App& app) {
  std::vector<placement::HostPort> ports;
  ports.reserve(app.ports.size());
  for (const Port& port : app.ports) {
    ports.push_back({demanded_port(app, port), port.published, port.protocol, port.host_ip});
  }
  return ports;
}

bool needs_own_agent(const App& app) {
  return app.stable_identity && app.keeps == Keeps::volumes && app.volumes.empty();
}

placement::Request request_for(const App& app, const Instance& instance) {
  placement::Request request;
  request.resources = resources_of(app);
  if (app.bridged) {
    request.resources.push_back({resources::missing_bridge, 0});
  }
  if (!app.container.empty()) {
    request.resources.push_back({resources::missing_images, 0});
  }
  request.ports = host_ports_of(app);
  request.volumes = app.volumes;
  request.constraints = app.constraints;
  request.uses_unreserved = uses_unreserved(app);
  request.priority = app.priority;
  if (is_bound_to_home(app) || is_in_doubt(app, instance)) {
    request.home = instance.home;
    // Without a home a lost task is one that its agent has reported as ended.
    request.has_lost_task =
        !instance.lost_task.empty() && (app.keeps == Keeps::volumes || !instance.home.empty());
  }
  if (app.volumes.empty()) {
    request.role = reserved_role(app);  // offers to that role allow no reservation of volumes
  } else {
    request.reservation = reservation_name(
        app.name + "." + std::to_string(place_of(instance.index)), instance.generation);
    request.has_data = !instance.home.empty() && !instance.home_is_new;
  }
  return request;
}

placement::Request request_for(const Core& core, const Core::Entry& entry, const Instance& instance,
                               const std::string& required) {
  const App& app = Core::definition(entry, instance.index);
  placement::Request request = request_for(app, instance);
  request.required_agent = required;
  const volumes::Replication* copies = required.empty() ? nullptr : replication_followed(core, app);
  request.overrides_cordon =
      copies != nullptr && copies->overrides_cordon && copies->primary.id == required;
  request.priority = entry.app.priority;  // also for the former version
  if (instance.nomination) {
    request.owner = entry.app.name + "." + std::to_string(instance.index);
  }
  if (needs_own_agent(entry.app) && instance.home.empty()) {
    for (const auto& [index, other] : entry.instances) {
      request.shares_volumes_on.insert(other.home);
      request.shares_volumes_on.insert(other.task_id.empty() ? "" : other.agent_id);
    }
  }
  return request;
}

Node required_agent(const Core& core, const Core::Entry& entry, const Instance& instance) {
  if (entry.app.global) {
    const auto node = entry.nodes.find(instance.index);
    return node == entry.nodes.end() ? Node{"-", "-"} : node->second;  // it is about to be erased
  }
  if (awaits_replicas(core, Core::definition(entry, instance.index))) {
    return {"-", "the node of its replicated volumes, which are not ready (see `synod status`)"};
  }
  if (const auto* copies = replication_of(core, Core::definition(entry, instance.index))) {
    return {copies->primary.id, copies->primary.name};
  }
  if (!why_awaits_nodes(core, entry, instance).empty()) {
    return {"-", "the node of its volumes, which is not known yet (see `synod explain`)"};
  }
  if (entry.move && entry.move->version == entry.app.version &&
      instance.index == entry.move->place + next_place) {
    return {entry.move->agent_id, entry.move->agent_name};
  }
  if (const volumes::Volume* volume = bound_volume(core, entry, instance)) {
    return {volume->node.id, volume->node.name};
  }
  return Core::definition(entry, instance.index).colocated && instance.home.empty()
             ? agent_of_group(core.apps(), group_of(entry.app.name))
             : Node();
}

Node agent_of_group(const Apps& apps, const std::string& group) {
  // A new leader's records may name tasks that ended before the group moved. The task that is
  // known to run counts first, then the one that was launched last.
  const auto rank = [](const Instance& one) {
    return std::pair(one.phase == Phase::running, one.staged_ms);
  };
  const Instance* leading = nullptr;
  Node nominated;
  for (auto it = begin_below(apps, group), last = end_below(apps, group); it != last; ++it) {
    const Core::Entry& other = it->second;
    if (!other.app.colocated || other.removed || group_of(it->first) != group) {
      continue;
    }
    for (const auto& [index, one] : other.instances) {
      if (!one.home.empty() && other.app.keeps == Keeps::volumes) {
        return {one.home, one.home_name};
      }
      // An old version whose constraints were others says nothing about the group's new agent.
      const App& runs = Core::ran(other, one);
      const bool stays =
          !one.must_move && runs.colocated && runs.constraints == other.app.constraints;
      if (!one.task_id.empty() && stays && (leading == nullptr || rank(one) > rank(*leading))) {
        leading = &one;
      }
      // Else a victim of the same group would start elsewhere, and take the group with it.
      if (nominated.agent_id.empty() && one.task_id.empty() && one.nomination) {
        nominated = {one.nomination->agent_id, one.nomination->agent_name};
      }
    }
  }
  return leading == nullptr ? nominated : Node{leading->agent_id, leading->agent_name};
}

placement::Peers peers_of(const Core::Entry& entry, const App& app, const Machines& machines) {
  placement::Peers peers;
  if (!entry.former && app.constraints.empty()) {
    peers.by_agent = entry.tasks_on;  // spares a look at each instance
  } else {
    for (const auto& [index, instance] : entry.instances) {
      if (!instance.task_id.empty() && instance.version == app.version) {
        peers.count_attributes(app.constraints, instance.traits);
        ++peers.by_agent[instance.agent_id];
      } else if (!instance.task_id.empty()) {
        ++peers.outdated_by_agent[instance.agent_id];
      }
    }
  }
  if (machines.has_zones()) {
    for (const auto& [agent, count] : peers.by_agent) {
      peers.by_zone[machines.zone_of(agent)] += count;
    }
  }
  return peers;
}

// Records do not say what a task drew from a role's reservation. It counts as reserved only if the
// app uses nothing else.
placement::Allocation allocation_of(const Core::Entry& entry, const Instance& instance) {
  const placement::Request request = request_for(Core::ran(entry, instance), instance);
  placement::Allocation held;
  held.reservation = request.reservation;
  held.role = request.uses_unreserved ? "" : request.role;
  resources::Quantities& shared = held.role.empty() ? held.unreserved : held.reserved;
  for (const resources::Quantity& resource : request.resources) {
    (held.reservation.empty() ? shared : held.own).add(resource.name, resource.amount);
  }
  held.ports = instance.ports;
  if (!held.role.empty()) {
    held.reserved_ports.insert(held.ports.begin(), held.ports.end());
  }
  return held;
}

bool is_held_back(const Core::Entry& entry) {
  return entry.waits() && (entry.app.completes || (entry.app.global && !entry.former));
}

bool is_preemptible(const Core& core, const Core::Entry& entry, const Instance& instance) {
  return is_alive(instance) && !is_evicted(instance) &&
         !core.ensembles().contains(ensemble_of(entry.app));
}

bool can_preempt_all(const Core& core, const Core::Entry& preemptor, const Nomination& nomination) {
  std::map<std::string, Availability> guarded;
  return std::ranges::all_of(nomination.victims, [&](const std::string& task) {
    const auto [entry, victim] = core.look_up(task);
    if (victim == nullptr || !is_preemptible(core, *entry, *victim) ||
        entry->app.priority >= preemptor.app.priority) {
      return false;
    }
    if (entry->app.min_available == 0 ||
        overrides_minimum(core, entry->app, preemptor.app.priority)) {
      return true;
    }
    // The plan has asked too, but a drain may have come between.
    Availability& left =
        guarded.try_emplace(entry->app.name, core, *entry, nominated_victims(core)).first->second;
    const bool may_stop = left.allows(*victim, Purpose::required);
    left.take(task);
    return may_stop;
  });
}

bool has_nominee(const Core& core, const std::string& app) {
  const auto first = core.nominees().lower_bound({app, 0});
  return first != core.nominees().end() && first->first == app;
}

std::vector<Core::Place> nominees_by_priority(const Core& core) {
  std::vector<Core::Place> nominees(core.nominees().begin(), core.nominees().end());
  std::ranges::stable_sort(nominees, std::greater(), [&core](const Core::Place& one) {
    return core.apps().at(one.first).app.priority;
  });
  return nominees;
}

// A launch of the leader before may never have reached the master.
std::multimap<std::string, placement::Request> holds_of(const Core& core) {
  std::multimap<std::string, placement::Request> holds;
  for (const auto& [name, index] : nominees_by_priority(core)) {
    const Core::Entry& entry = core.apps().at(name);
    const Instance& instance = entry.instances.at(index);
    if (instance.nomination && (instance.task_id.empty() || entry.tracking.is_unconfirmed)) {
      holds.emplace(instance.nomination->agent_id, request_for(core, entry, instance, ""));
    }
  }
  return holds;
}

std::string shown_name(const App& app) {
  const auto job = app.labels.find(job_label);
  return app.name.starts_with(run_prefix) && job != app.labels.end() ? job->second : app.name;
}

std::vector<placement::Candidate> candidates_on(const Core& core, const std::string& agent_id) {
  std::vector<std::pair<const Core::Entry*, const Instance*>> found;
  for (const auto& [task, ports] : core.occupancy().tasks_on(agent_id)) {
    const auto [entry, instance] = core.look_up(task);
    if (is_preemptible(core, *entry, *instance)) {
      found.emplace_back(entry, instance);
    }
  }
  std::ranges::stable_sort(found, std::greater(),
                           [](const auto& one) { return one.second->staged_ms; });
  std::vector<placement::Candidate> candidates;
  candidates.reserve(found.size());
  for (const auto& [entry, instance] : found) {
    candidates.push_back(
        {instance->task_id, entry->app.priority, allocation_of(*entry, *instance)});
  }
  return candidates;
}

// A move that only spreads an app is not worth anybody's end, nor is an instance that has moved.
bool may_preempt(const Core::Entry& entry, const Instance& instance) {
  const auto next = entry.instances.find(instance.index + next_place);
  const bool has_moved =
      Core::is_relocating(entry) && next != entry.instances.end() && !next->second.task_id.empty();
  return !entry.removed && !is_held_back(entry) && !has_moved &&
         !(entry.move && is_next(instance.index));
}

bool is_cordoned(const Offer& offer) {
  return offer.traits.contains(resources::cordoned_attribute);
}

placement::Node node_of(const std::shared_ptr<const Offer>& offer) {
  placement::Node node;
  node.id = offer->agent_id;
  node.name = offer->agent_name;
  node.host = offer->host;
  node.attributes = {offer, &offer->traits};
  node.may_reserve = offer->may_reserve;
  node.availability =
      is_cordoned(*offer) ? placement::Availability::drained : placement::Availability::active;
  node.unreserved = {offer->scalars, offer->ports};
  if (!offer->folder.empty()) {
    node.reserved[offer->folder] = offer->reserved;
  }
  node.disks = offer->disks;
  for (const auto& [name, kept] : offer->kept) {
    if (kept.has_volumes && !kept.resources.empty()) {
      node.reservations[name] = kept.scalars;
    }
  }
  return node;
}

Allotment allotment_of(const placement::Allocation& allocation) {
  return {allocation.unoffered_ports,
          {allocation.role, allocation.reserved, allocation.reserved_ports},
          allocation.disks};
}

void claim_ports(const App& app, placement::PortClaims* claims) {
  const auto pin = std::ranges::find_if(app.constraints, [](const Constraint& one) {
    return one.field == "@agent" && one.op == Constraint::Operator::is;
  });
  for (const Port& port : app.ports) {
    if (const std::uint32_t number = demanded_port(app, port); number != 0) {
      claims->add(pin == app.constraints.end() ? "" : pin->value, number);
    }
  }
}

Misfit misfit_of(const placement::Rejection& rejection) {
  if (const auto* lack = std::get_if<placement::Insufficient>(&rejection)) {
    return lack->resource == "cpus"  ? Misfit::cpus
           : lack->resource == "mem" ? Misfit::mem
                                     : Misfit::disk;
  }
  if (std::holds_alternative<placement::NoMatchingDisk>(rejection)) {
    return Misfit::disk;
  }
  return std::holds_alternative<placement::PortUnavailable>(rejection) ||
                 std::holds_alternative<placement::TooFewPorts>(rejection)
             ? Misfit::ports
             : Misfit::constraint;
}

std::vector<placement::RejectedNode> rejected_offers(const Core::Entry& entry) {
  std::vector<placement::RejectedNode> nodes;
  for (const auto& [agent, last] : entry.tried.last()) {
    nodes.push_back({agent, last.offer->agent_name, last.rejection});
  }
  return nodes;
}

}  // namespace synod::services::core
