#include "orchestration/services/forecast/replacement_forecast.h"

#include <algorithm>
#include <utility>

#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/storage/replicated.h"
#include "orchestration/services/placement/filters.h"

namespace synod::services::forecast {
namespace {

bool needs_no_more(const core::App& app, const core::App& before) {
  return app.cpus_milli <= before.cpus_milli && app.mem_milli <= before.mem_milli &&
         app.disk_milli <= before.disk_milli;
}

// Apps that are being changed may give theirs up, as when two services swap their ports.
std::optional<placement::Rejection> port_kept_by_others(const core::Core& core,
                                                        const core::App& app,
                                                        const placement::Node& node) {
  if (!core::demands_ports(app)) {
    return std::nullopt;
  }
  placement::Occupancy kept = core.occupancy().around(node.id, node.host);
  for (const auto& [task, ports] : core.occupancy().tasks_on(node.id)) {
    const core::Core::Entry& holder = *core.look_up(task).first;
    if (holder.former || holder.removed || holder.app.priority < app.priority) {
      kept.remove(task, node.id, node.host);
    }
  }
  for (const placement::HostPort& port : core::host_ports_of(app)) {
    if (port.number != 0 && !kept.is_free(port, node.id, node.host)) {
      return placement::PortUnavailable{port.number};
    }
  }
  return std::nullopt;
}

bool may_fit_by_preempting(const core::Core& core, const placement::Query& query,
                           placement::Node node) {
  for (const placement::Candidate& one : core::candidates_on(core, node.id)) {
    if (one.priority < query.request.priority) {
      node.release(one.allocation);
    }
  }
  return !placement::check(query, node);
}

// A snapshot cannot tell what the others are once the old task has ended.
bool is_lasting(const placement::Rejection& rejection) {
  return std::holds_alternative<placement::Unavailable>(rejection) ||
         std::holds_alternative<placement::ConstraintUnmet>(rejection) ||
         std::holds_alternative<placement::WrongAgent>(rejection) ||
         std::holds_alternative<placement::Insufficient>(rejection);
}

}  // namespace

ReplacementForecast::ReplacementForecast(const core::Core& core, const Snapshot& snapshot)
    : core_(core), nodes_(snapshot.nodes) {
  for (std::size_t index = 0; index < nodes_.size(); ++index) {
    indices_[nodes_[index].id] = index;
  }
}

std::map<std::string, std::string> ReplacementForecast::obstacles(
    const core::Core::Entry& entry, const std::set<std::string>& tasks) {
  std::map<std::string, std::string> found;
  Search search{entry, core::peers_of(entry, entry.app, core_.machines())};
  for (const auto& [index, instance] : entry.instances) {
    if (tasks.contains(instance.task_id)) {
      found[instance.task_id] = obstacle(instance, &search);
    }
  }
  return found;
}

std::string ReplacementForecast::obstacle(const core::Instance& old, Search* search) {
  const core::App& app = search->entry.app;
  if (core::awaits_replicas(core_, app)) {
    return "";  // they may be waiting for this task to end
  }
  placement::Request request = core::request_for(app, old);
  request.ports.clear();
  const core::Node required = core::required_agent(core_, search->entry, old);
  const std::string& only = request.home.empty() ? required.agent_id : request.home;
  const auto first = indices_.find(only.empty() ? old.agent_id : only);
  std::vector<placement::RejectedNode> rejected;
  if (first != indices_.end()) {
    placement::Node& node = nodes_[first->second];
    if (app.global && !placement::meets(app.constraints, *node.attributes, core_.matches())) {
      return "";  // it is not to be replaced
    }
    auto why = try_node(old, request, &node, search);
    if (!why) {
      return "";
    }
    rejected.push_back({node.id, node.name, *std::move(why)});
  }
  while (only.empty() && search->rejected.size() < nodes_.size()) {
    placement::Node& node = nodes_[search->rejected.size()];
    auto why = try_node(old, request, &node, search);
    if (!why) {
      return "";
    }
    search->rejected.push_back({node.id, node.name, *std::move(why)});
  }
  // A few others are enough to explain it.
  constexpr std::size_t described_max = 8;
  for (const placement::RejectedNode& one : search->rejected) {
    if (!only.empty() || rejected.size() == described_max) {
      break;
    }
    if (one.id != old.agent_id) {
      rejected.push_back(one);
    }
  }
  const std::string text = placement::describe(std::move(rejected), placement::Scope::some_nodes);
  return text.empty() ? "no agent that it may run on is connected" : text;
}

std::optional<placement::Rejection> ReplacementForecast::try_node(const core::Instance& old,
                                                                  const placement::Request& request,
                                                                  placement::Node* node,
                                                                  Search* search) const {
  const core::Core::Entry& entry = search->entry;
  const bool is_own = node->id == old.agent_id;
  placement::Node after = *node;
  if (is_own) {
    after.release(core::allocation_of(entry, old));
  }
  const placement::Query query{request, search->peers, core_.occupancy(), core_.matches()};
  auto why = placement::check(query, after);
  const bool finds_room = why && std::holds_alternative<placement::Insufficient>(*why) &&
                          ((is_own && needs_no_more(entry.app, core::Core::ran(entry, old))) ||
                           may_fit_by_preempting(core_, query, after));
  if (why && is_lasting(*why) && !finds_room) {
    return why;
  }
  if (auto taken = port_kept_by_others(core_, entry.app, after)) {
    return taken;
  }
  if (!why) {
    after.take(request, core_.matches(), {});
    *node = std::move(after);
  }
  search->peers.add(request.constraints, *node);
  return std::nullopt;
}

}  // namespace synod::services::forecast
