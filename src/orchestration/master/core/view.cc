// Pieces of the view, the log of its changes, and the invariants.
#include "orchestration/master/core/core.h"
#include "platform/base/check.h"

namespace synod::master::core {

const TaskViews::Shared& Core::shown(const Task& task) {
  if (task.shown == nullptr) {
    task.shown = std::make_shared<const TaskView>(task.view);
  }
  return task.shown;
}

std::shared_ptr<const AgentView> Core::make_piece(const Agent& agent) const {
  auto piece = std::make_shared<AgentView>();
  piece->id = agent.id;
  piece->info = agent.info;
  piece->state = agent.state == AgentState::connected   ? AgentView::State::connected
                 : agent.state == AgentState::admitting ? AgentView::State::admitting
                                                        : AgentView::State::disconnected;
  piece->registered_at = agent.registered_at;
  piece->reregistered_at = agent.reregistered_at;
  if (agent.silent) {
    piece->silent_since = wall_at(agent.heard);
    piece->given_up_at = wall_at(given_up_at(agent));
  }
  piece->accepts_tasks = agent.accepts_tasks;
  piece->why_not = agent.why_not;
  if (const auto drain = drains_.find(agent.id); drain != drains_.end()) {
    piece->drain = drain->second;
  }
  if (const Account* account = ledger_.find(agent.key)) {
    piece->over_committed = account->over_committed();
    piece->total = account->total;
    piece->offered = account->offered;
    piece->allocated = account->allocated;
  }
  for (const auto& [key, task] : agent.tasks) {
    piece->tasks.push_back(shown(task));
  }
  for (const auto& [key, executor] : agent.executors) {
    piece->executors.push_back({executor.spec.id, executor.spec.framework, agent.id,
                                executor.spec.resources, executor.spec.bytes, executor.role});
  }
  for (const OfferKey key : agent.offers) {
    const OutstandingOffer& offer = offers_.at(key);
    piece->offers.push_back({offer.id, frameworks_.at(offer.framework).id, agent.id, offer.role,
                             *ledger_.holding(agent.key, Holder::of_offer(offer.framework, key)),
                             offer.since});
  }
  return piece;
}

namespace {

Resources scalars(const resources::Quantities& quantities) {
  Resources resources;
  for (const resources::Quantity& item : quantities.items()) {
    resources.add(resources::scalar_resource(item.name, item.amount));
  }
  return resources;
}

}  // namespace

std::shared_ptr<FrameworkView> Core::outline_of(const Framework& framework) {
  auto piece = std::make_shared<FrameworkView>();
  piece->id = framework.id;
  piece->state = framework.state;
  piece->info = framework.info;
  piece->suppressed_roles.assign(framework.suppressed.begin(), framework.suppressed.end());
  piece->registered_at = framework.registered_at;
  piece->reregistered_at = framework.reregistered_at;
  piece->offered = scalars(framework.offered);
  piece->allocated = scalars(framework.allocated);
  return piece;
}

std::shared_ptr<const FrameworkView> Core::make_piece(const Framework& framework) const {
  auto piece = outline_of(framework);
  for (const Task& task : framework.completed) {
    piece->completed_tasks.push_back(shown(task));
  }
  for (const auto& [id, task] : framework.unreachable) {
    piece->unreachable_tasks.push_back(task);
  }
  for (const auto& [id, done] : framework.operations) {
    piece->operations.push_back(done);
  }
  return piece;
}

void Core::log_change(Change::Kind kind, const Framework& framework) {
  if (logs_changes_) {
    auto view = std::make_shared<View>();
    view->frameworks.push_back(outline_of(framework));
    changes_.push_back({kind, std::move(view)});
  }
}

void Core::log_change(Change::Kind kind, const Agent& agent) {
  if (logs_changes_) {
    auto view = std::make_shared<View>();
    view->agents.push_back(make_piece(agent));
    changes_.push_back({kind, std::move(view)});
  }
}

void Core::log_added(const Task& task) {
  if (logs_changes_) {
    log_task(Change::Kind::task_added, at(task.framework), task.view);
  }
}

void Core::log_update(const Task& task, const TaskStatus& status, TaskState latest) {
  if (logs_changes_) {
    TaskView updated = task.view;
    updated.state = latest;
    updated.statuses = {status};
    log_task(Change::Kind::task_updated, at(task.framework), std::move(updated));
  }
}

void Core::log_task(Change::Kind kind, const Framework& framework, TaskView task) {
  auto agent = std::make_shared<AgentView>();
  agent->id = task.agent;
  agent->tasks.push_back(std::move(task));
  auto view = std::make_shared<View>();
  view->agents.push_back(std::move(agent));
  view->frameworks.push_back(outline_of(framework));
  changes_.push_back({kind, std::move(view)});
}

bool Core::make_pieces(std::size_t agents_max) {
  for (auto& [key, agent] : agents_) {
    if (agent.piece != nullptr) {
      continue;
    }
    if (agents_max == 0) {
      return true;
    }
    --agents_max;
    agent.piece = make_piece(agent);
  }
  return false;
}

std::shared_ptr<const View> Core::view() {
  auto view = std::make_shared<View>();
  for (auto& [key, agent] : agents_) {
    if (agent.piece == nullptr) {
      agent.piece = make_piece(agent);
    }
    view->agents.push_back(agent.piece);
  }
  for (const auto& [id, recovered] : recovered_agents_) {
    auto piece = std::make_shared<AgentView>();
    piece->id = id;
    piece->state = AgentView::State::recovered;
    piece->given_up_at = wall_at(missing_given_up_at());
    AgentInfo info;
    info.hostname = recovered.record.hostname;
    info.ip = recovered.record.ip;
    info.port = recovered.record.port;
    info.bytes = recovered.record.bytes;
    info.release = recovered.record.release;
    if (!recovered.record.name.empty()) {
      info.attributes.push_back({"name", recovered.record.name});
    }
    piece->info = std::make_shared<const AgentInfo>(std::move(info));
    if (const auto drain = drains_.find(id); drain != drains_.end()) {
      piece->drain = drain->second;
    }
    view->agents.push_back(std::move(piece));
  }
  for (auto& [key, framework] : frameworks_) {
    if (framework.piece == nullptr) {
      framework.piece = make_piece(framework);
    }
    view->frameworks.push_back(framework.piece);
  }
  view->completed.assign(completed_.begin(), completed_.end());
  for (const auto& [id, lost] : lost_agents_) {
    (lost.gone ? view->gone : view->unreachable).push_back(lost.record);
  }
  for (const auto& [role, weight] : weights_) {
    view->weights.push_back({role, weight});
  }
  for (const auto& [role, quota] : quotas_) {
    view->quotas.push_back({role, quota});
  }
  view->maintenance = maintenance_view();
  view->counters = counters_;
  return view;
}

std::string Core::check_agent(const Agent& agent) const {
  const std::string name = "agent " + agent.id.value;
  const Account* account = ledger_.find(agent.key);
  if ((account == nullptr) != (agent.state == AgentState::admitting)) {
    return "M3: " + name + " is booked before the registry admitted it, or not after";
  }
  if (account == nullptr) {
    return agent.tasks.empty() && agent.offers.empty() ? "" : "M3: " + name + " is used too early";
  }
  std::size_t holders = agent.executors.size() + agent.offers.size();
  for (const auto& [key, task] : agent.tasks) {
    holders += task.holds ? 1 : 0;
    if (task.holds == is_terminal(task.view.state) ||
        task.holds !=
            (ledger_.holding(agent.key, Holder::of_task(key.first, key.second)) != nullptr)) {
      return "M4: task " + key.second.value + " holds what it should not, or does not";
    }
    const auto framework = frameworks_.find(key.first);
    if (framework == frameworks_.end() || !framework->second.tasks.contains(key.second)) {
      return "M4: task " + key.second.value + " is not known to its framework";
    }
  }
  if (holders != account->holdings.size()) {
    return "M4: " + name + " has holdings without a holder";
  }
  const Resources* free = allocator_.free(agent.key);
  if (free == nullptr || !(*free == account->free())) {
    return "M6: of " + name + " the ledger has free " + to_string(account->free()) +
           ", the allocator " + (free == nullptr ? "nothing" : to_string(*free));
  }
  for (const OfferKey key : agent.offers) {
    const auto offer = offers_.find(key);
    if (offer == offers_.end() || agent.state != AgentState::connected) {
      return "M2: an offer of " + name + ", which is not connected";
    }
  }
  return "";
}

std::string Core::check_framework(const Framework& framework) const {
  if (framework.state != FrameworkView::State::connected && !framework.offers.empty()) {
    return "M2: an offer to framework " + framework.id.value + ", which is not connected";
  }
  for (const auto& [task, agent] : framework.tasks) {
    const auto it = agents_.find(agent);
    if (it == agents_.end() || !it->second.tasks.contains({framework.key, task})) {
      return "M4: task " + task.value + " is on no agent";
    }
    if (framework.unreachable.contains(task)) {
      return "M5: task " + task.value + " runs and is unreachable";
    }
  }
  return "";
}

std::string Core::check() const {
  if (std::string broken = ledger_.check(); !broken.empty()) {
    return broken;
  }
  std::size_t silent = 0;
  for (const auto& [key, agent] : agents_) {
    silent += agent.silent ? 1 : 0;
  }
  if (silent != silent_) {
    return "the count of silent agents is wrong";
  }
  for (const auto& [key, agent] : agents_) {
    if (std::string broken = check_agent(agent); !broken.empty()) {
      return broken;
    }
  }
  for (const auto& [key, framework] : frameworks_) {
    if (std::string broken = check_framework(framework); !broken.empty()) {
      return broken;
    }
  }
  if (offers_.size() != offer_keys_.size()) {
    return "M2: offers and their ids disagree";
  }
  return allocator_.check();
}

}  // namespace synod::master::core
