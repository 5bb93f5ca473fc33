#include "orchestration/master/views/fence.h"

#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/master.pb.h"
#include "orchestration/mesos/v1/scheduler.pb.h"

namespace synod::master {

namespace {

using access::Action;

const std::string nobody;

template <typename Message>
Message read(const Bytes& bytes) {
  Message message;
  message.ParsePartialFromString(bytes);  // what is empty or unreadable names no user
  return message;
}

const std::string& first_of(const std::string& named, const std::string& otherwise) {
  return named.empty() ? otherwise : named;
}

// Whom a task would run as: its command says it, or its executor's, or the framework.
const std::string& user_of(const mesos::v1::TaskInfo& task, const std::string& framework_user) {
  return first_of(task.command().user(),
                  first_of(task.executor().command().user(), framework_user));
}

}  // namespace

FencedView::FencedView(const access::Pass& pass, const core::View& view) : pass_(pass) {
  if (pass.passes_all(Action::view_frameworks) && pass.passes_all(Action::view_tasks) &&
      pass.passes_all(Action::view_executors)) {
    return;
  }
  for (const auto* list : {&view.frameworks, &view.completed}) {
    for (const auto& framework : *list) {
      users_[framework->id] = framework->info.user;
    }
  }
}

const std::string& FencedView::user_of(const core::FrameworkId& framework) const {
  const auto known = users_.find(framework);
  return known == users_.end() ? nobody : known->second;
}

bool FencedView::shows(const core::FrameworkId& framework) const {
  return pass_.passes(Action::view_frameworks, user_of(framework));
}

bool FencedView::shows(const core::TaskView& task) const {
  if (!shows(task.framework) || pass_.passes_all(Action::view_tasks)) {
    return shows(task.framework);
  }
  const std::string& user = user_of(task.framework);
  const std::string named = task.spec.empty()
                                ? first_of(read<mesos::v1::Task>(task.reported).user(), user)
                                : master::user_of(read<mesos::v1::TaskInfo>(task.spec), user);
  return pass_.passes(Action::view_tasks, named);
}

bool FencedView::shows(const core::ExecutorView& executor) const {
  if (!shows(executor.framework) || pass_.passes_all(Action::view_executors)) {
    return shows(executor.framework);
  }
  const std::string named = read<mesos::v1::ExecutorInfo>(executor.bytes).command().user();
  return pass_.passes(Action::view_executors, first_of(named, user_of(executor.framework)));
}

bool FencedView::shows_role(std::string_view role) const {
  return pass_.passes(Action::view_roles, role);
}

std::optional<std::string> why_fenced(const access::Pass& pass, const core::FrameworkInfo& info) {
  for (const std::string& role : info.roles()) {
    if (!pass.passes(Action::register_frameworks, role)) {
      return "--acls of this master: principal '" + std::string(pass.principal()) +
             "' may not use role '" + role + "'";
    }
  }
  return std::nullopt;
}

namespace {

// What the order is to Mesos' rules, and about what; none: there is no rule for it.
struct Asked {
  std::optional<Action> action;
  std::vector<std::string> objects;
};

std::string reserver_of(const resources::Resource& one) {
  return one.reservations.empty() ? "" : one.reservations.back().principal;
}

std::string creator_of(const resources::Resource& one) {
  return one.is_persistent_volume() ? one.disk->persistence->principal : "";
}

Asked asked_by(resources::Change change, const resources::Resources& held) {
  using resources::Change;
  Asked asked{change == Change::reserve     ? Action::reserve_resources
              : change == Change::unreserve ? Action::unreserve_resources
              : change == Change::create    ? Action::create_volumes
              : change == Change::destroy   ? Action::destroy_volumes
                                            : Action::resize_volumes,
              {}};
  for (const resources::Resource& one : held) {
    asked.objects.push_back(change == Change::unreserve ? reserver_of(one)
                            : change == Change::destroy ? creator_of(one)
                                                        : std::string(one.reserved_role()));
  }
  return asked;
}

template <typename Records>
Asked asked_for_roles(Action action, const Records& records) {
  Asked asked{action, {}};
  for (const auto& record : records) {
    asked.objects.push_back(record.role);
  }
  return asked;
}

Asked asked_by(const core::EventBody& order, const core::View& view) {
  if (const auto* change = std::get_if<core::ChangeResources>(&order)) {
    return asked_by(change->change, change->resources);
  }
  if (const auto* quotas = std::get_if<core::UpdateQuotas>(&order)) {
    return asked_for_roles(Action::update_quotas, quotas->quotas);
  }
  if (const auto* weights = std::get_if<core::UpdateWeights>(&order)) {
    return asked_for_roles(Action::update_weights, weights->weights);
  }
  if (std::holds_alternative<core::UpdateMaintenance>(order)) {
    return {Action::update_maintenance_schedules, {""}};
  }
  if (const auto* machines = std::get_if<core::SetMachines>(&order)) {
    return {machines->down ? Action::start_maintenances : Action::stop_maintenances, {""}};
  }
  if (const auto* teardown = std::get_if<core::OperatorTeardown>(&order)) {
    for (const auto& framework : view.frameworks) {
      if (framework->id == teardown->framework) {
        return {Action::teardown_frameworks, {framework->info.principal}};
      }
    }
    return {Action::teardown_frameworks, {""}};
  }
  if (const auto* drain = std::get_if<core::DrainAgent>(&order)) {
    const bool only_deactivates = !drain->drain.ends_tasks;
    return {only_deactivates ? Action::deactivate_agents : Action::drain_agents, {""}};
  }
  if (std::holds_alternative<core::ReactivateAgent>(order)) {
    return {Action::reactivate_agents, {""}};
  }
  if (std::holds_alternative<core::MarkAgentGone>(order)) {
    return {Action::mark_agents_gone, {""}};
  }
  return {};
}

}  // namespace

std::optional<std::string> why_fenced(const access::Pass& pass, const core::EventBody& order,
                                      const core::View& view) {
  if (std::holds_alternative<core::OperatorKill>(order)) {
    return std::nullopt;  // ours, and of Mesos' rules none is about single tasks
  }
  const Asked asked = asked_by(order, view);
  if (!asked.action) {
    return "--acls of this master have no rule for this call, so it is denied";
  }
  for (const std::string& object : asked.objects) {
    if (!pass.passes(*asked.action, object)) {
      return "--acls of this master: principal '" + std::string(pass.principal()) + "' may not " +
             std::string(to_string(*asked.action)) + (object.empty() ? "" : " of '" + object + "'");
    }
  }
  return std::nullopt;
}

std::optional<std::string> why_fenced(const access::Pass& pass,
                                      const mesos::v1::master::Call& call) {
  using Call = mesos::v1::master::Call;
  const Action action =
      call.type() == Call::GET_QUOTA                  ? Action::get_quotas
      : call.type() == Call::GET_MAINTENANCE_SCHEDULE ? Action::get_maintenance_schedules
      : call.type() == Call::GET_MAINTENANCE_STATUS   ? Action::get_maintenance_statuses
                                                      : Action::view_flags;
  const bool is_one = action != Action::view_flags || call.type() == Call::GET_FLAGS;
  const bool is_shown =
      action == Action::get_quotas ? pass.passes_all(action) : pass.passes(action, "");
  return !is_one || is_shown
             ? std::nullopt
             : std::optional("--acls of this master deny " + Call::Type_Name(call.type()) +
                             " to principal '" + std::string(pass.principal()) + "'");
}

std::optional<std::string> why_metrics_fenced(const access::Pass& pass) {
  return pass.passes(Action::get_endpoints, "/metrics/snapshot")
             ? std::nullopt
             : std::optional("--acls of this master deny its metrics to principal '" +
                             std::string(pass.principal()) + "'");
}

namespace {

void fence_tasks(const access::Pass& pass, const mesos::v1::scheduler::Call& call,
                 const std::string& user, core::Accept* accept) {
  std::map<std::string, std::string> users;  // by the ids of tasks
  for (const auto& operation : call.accept().operations()) {
    for (const auto& task : operation.launch().task_infos()) {
      users[task.task_id().value()] = user_of(task, user);
    }
    const auto& group = operation.launch_group();
    for (const auto& task : group.task_group().tasks()) {
      users[task.task_id().value()] =
          first_of(task.command().user(), first_of(group.executor().command().user(), user));
    }
  }
  for (core::Operation& operation : accept->operations) {
    for (core::TaskSpec& task : operation.tasks) {
      if (const std::string& as = users[task.id.value]; !pass.passes(Action::run_tasks, as)) {
        task.unauthorized = "--acls of this master: principal '" + std::string(pass.principal()) +
                            "' may not run tasks as user '" + as + "'";
      }
    }
  }
}

// What the others make or end is of a role, or somebody else's.
void fence_resources(const access::Pass& pass, core::Accept* accept) {
  using core::OperationType;
  using resources::Change;
  for (core::Operation& operation : accept->operations) {
    const std::map<OperationType, Change> changes{
        {OperationType::reserve, Change::reserve},  {OperationType::unreserve, Change::unreserve},
        {OperationType::create, Change::create},    {OperationType::destroy, Change::destroy},
        {OperationType::grow_volume, Change::grow}, {OperationType::shrink_volume, Change::shrink}};
    const auto change = changes.find(operation.type);
    const Asked asked =
        change == changes.end() ? Asked() : asked_by(change->second, operation.resources);
    for (const std::string& object : asked.objects) {
      if (!pass.passes(*asked.action, object)) {
        operation.malformed = "--acls of this master: principal '" + std::string(pass.principal()) +
                              "' may not " + std::string(to_string(*asked.action)) + " of '" +
                              object + "'";
      }
    }
  }
}

}  // namespace

void fence_accept(const access::Pass& pass, const mesos::v1::scheduler::Call& call,
                  const std::string& user, core::Accept* accept) {
  if (!pass.passes_all(Action::run_tasks)) {
    fence_tasks(pass, call, user, accept);
  }
  if (pass.is_fenced()) {
    fence_resources(pass, accept);
  }
}

}  // namespace synod::master
