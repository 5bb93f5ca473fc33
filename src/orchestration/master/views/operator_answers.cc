#include "orchestration/master/views/operator_answers.h"

#include "orchestration/master/protocol/operator_messages.h"
#include "orchestration/translate/amounts.h"
#include "orchestration/translate/resources.h"
#include "platform/json/value.h"

namespace synod::master {

namespace {

void add_agents(const core::View& view, OperatorResponse::GetAgents& out) {
  for (const auto& agent : view.agents) {
    if (is_there(*agent)) {
      fill(*agent, *out.add_agents());
    } else if (agent->state == core::AgentView::State::recovered) {
      AgentMessage known;
      fill(*agent, known);
      *out.add_recovered_agents() = known.agent_info();
    }
  }
}

void add_frameworks(const core::View& view, OperatorResponse::GetFrameworks& out) {
  for (const auto& framework : view.frameworks) {
    fill(*framework, view, *out.add_frameworks());
  }
  for (const auto& framework : view.completed) {
    fill(*framework, view, *out.add_completed_frameworks());
  }
}

void add_tasks(const core::View& view, OperatorResponse::GetTasks& out) {
  for (const auto& agent : view.agents) {
    for (const core::TaskView& task : agent->tasks) {
      fill(task, *out.add_tasks());
    }
  }
  for (const auto* list : {&view.frameworks, &view.completed}) {
    for (const auto& framework : *list) {
      for (const core::TaskView& task : framework->completed_tasks) {
        fill(task, *out.add_completed_tasks());
      }
      for (const core::TaskView& task : framework->unreachable_tasks) {
        fill(task, *out.add_unreachable_tasks());
      }
    }
  }
}

void add_executors(const core::View& view, OperatorResponse::GetExecutors& out) {
  for (const auto& agent : view.agents) {
    for (const core::ExecutorView& executor : agent->executors) {
      auto& told = *out.add_executors();
      SYNOD_CHECK(told.mutable_executor_info()->ParsePartialFromString(executor.bytes));
      told.mutable_executor_info()->mutable_executor_id()->set_value(executor.id.value);
      told.mutable_executor_info()->mutable_framework_id()->set_value(executor.framework.value);
      told.mutable_agent_id()->set_value(agent->id.value);
    }
  }
}

void add_state(const core::View& view, OperatorResponse::GetState& out) {
  add_tasks(view, *out.mutable_get_tasks());
  add_executors(view, *out.mutable_get_executors());
  add_frameworks(view, *out.mutable_get_frameworks());
  add_agents(view, *out.mutable_get_agents());
}

void add_weights(const core::View& view, OperatorResponse::GetWeights& out) {
  for (const core::WeightRecord& record : view.weights) {
    auto& weight = *out.add_weight_infos();
    weight.set_role(record.role);
    weight.set_weight(translate::milli_to_double(record.weight));
  }
}

void add_quotas(const core::View& view, mesos::v1::quota::QuotaStatus& out) {
  for (const core::QuotaRecord& record : view.quotas) {
    auto& config = *out.add_configs();
    config.set_role(record.role);
    auto& info = *out.add_infos();
    info.set_role(record.role);
    for (const auto& [name, amount] : record.quota.guarantees) {
      (*config.mutable_guarantees())[name].set_value(translate::milli_to_double(amount));
      translate::append_resource(resources::scalar_resource(name, amount),
                                 translate::Format::pre_refinement, *info.mutable_guarantee());
    }
    for (const auto& [name, amount] : record.quota.limits) {
      (*config.mutable_limits())[name].set_value(translate::milli_to_double(amount));
    }
  }
}

void set_machine(const core::Machine& machine, mesos::v1::MachineID& out) {
  if (!machine.hostname.empty()) {
    out.set_hostname(machine.hostname);
  }
  if (!machine.ip.empty()) {
    out.set_ip(machine.ip);
  }
}

void add_schedule(const core::MaintenanceRecord& record, mesos::v1::maintenance::Schedule& out) {
  for (const core::Window& window : record.windows) {
    auto& told = *out.add_windows();
    told.mutable_unavailability()->mutable_start()->set_nanoseconds(window.start_ns);
    if (window.duration) {
      told.mutable_unavailability()->mutable_duration()->set_nanoseconds(window.duration->nanos());
    }
    for (const core::Machine& machine : window.machines) {
      set_machine(machine, *told.add_machine_ids());
    }
  }
}

void add_machines(const core::MaintenanceView& view, mesos::v1::maintenance::ClusterStatus& out) {
  for (const core::Window& window : view.record.windows) {
    for (const core::Machine& machine : window.machines) {
      if (view.record.down.contains(machine)) {
        set_machine(machine, *out.add_down_machines());
        continue;
      }
      auto& draining = *out.add_draining_machines();
      set_machine(machine, *draining.mutable_id());
      for (const auto& answer : view.answers) {
        if (answer.machine == machine) {
          auto& status = *draining.add_statuses();
          status.set_status(
              static_cast<mesos::v1::allocator::InverseOfferStatus::Status>(answer.status));
          status.mutable_framework_id()->set_value(answer.framework.value);
          status.mutable_timestamp()->set_nanoseconds(answer.at.millis * 1'000'000);
        }
      }
    }
  }
}

// As /roles has them.
void add_roles(const Facts& facts, OperatorResponse::GetRoles& out) {
  const auto page = json::parse(roles_page(facts));
  const json::Value roles = page ? (*page)["roles"] : json::Value();
  for (const json::Value& role : roles.items()) {
    auto& told = *out.add_roles();
    told.set_name(std::string(role["name"].as_string()));
    told.set_weight(role["weight"].as_double());
    for (const json::Value& framework : role["frameworks"].items()) {
      told.add_frameworks()->set_value(std::string(framework.as_string()));
    }
    resources::Resources sum;
    for (const char* name : {"cpus", "mem", "disk", "gpus"}) {
      const auto amount = translate::milli_from_double(role["resources"][name].as_double());
      sum.add(resources::scalar_resource(name, amount ? *amount : 0));
    }
    translate::append_resources(sum, translate::Format::endpoint, *told.mutable_resources());
  }
}

void add_metrics(const Facts& facts, OperatorResponse::GetMetrics& out) {
  const auto page = json::parse(metrics_page(facts));
  for (const auto& [name, value] : page ? page->members() : json::Value::Object()) {
    auto& metric = *out.add_metrics();
    metric.set_name(name);
    metric.set_value(value.as_double());
  }
}

void add_master(const Facts& facts, OperatorResponse::GetMaster& out) {
  fill(facts.self, *out.mutable_master_info());
  out.set_start_time(static_cast<double>(facts.self.started.millis) / 1000);
  out.set_elected_time(static_cast<double>(facts.picture.elected_at.millis) / 1000);
}

}  // namespace

bool reads(const OperatorRequest& call) {
  switch (call.type()) {
    case OperatorRequest::GET_HEALTH:
    case OperatorRequest::GET_FLAGS:
    case OperatorRequest::GET_VERSION:
    case OperatorRequest::GET_METRICS:
    case OperatorRequest::GET_LOGGING_LEVEL:
    case OperatorRequest::LIST_FILES:
    case OperatorRequest::GET_STATE:
    case OperatorRequest::GET_AGENTS:
    case OperatorRequest::GET_FRAMEWORKS:
    case OperatorRequest::GET_EXECUTORS:
    case OperatorRequest::GET_OPERATIONS:
    case OperatorRequest::GET_TASKS:
    case OperatorRequest::GET_ROLES:
    case OperatorRequest::GET_WEIGHTS:
    case OperatorRequest::GET_MASTER:
    case OperatorRequest::GET_MAINTENANCE_SCHEDULE:
    case OperatorRequest::GET_MAINTENANCE_STATUS:
    case OperatorRequest::GET_QUOTA: return true;
    default: return false;
  }
}

OperatorResponse answer_to(const OperatorRequest& call, const Facts& facts) {
  const core::View& view = *facts.picture.view;
  OperatorResponse out;
  OperatorResponse::Type type = OperatorResponse::UNKNOWN;
  OperatorResponse::Type_Parse(OperatorRequest::Type_Name(call.type()),
                               &type);  // their names are the same
  out.set_type(type);
  switch (type) {
    case OperatorResponse::GET_HEALTH: out.mutable_get_health()->set_healthy(true); break;
    case OperatorResponse::GET_FLAGS:
      out.mutable_get_flags();
      for (const auto& [name, value] : facts.options.flags) {
        auto& flag = *out.mutable_get_flags()->add_flags();
        flag.set_name(name);
        flag.set_value(value);
      }
      break;
    case OperatorResponse::GET_VERSION:
      out.mutable_get_version()->mutable_version_info()->set_version(version_text());
      break;
    case OperatorResponse::GET_METRICS: add_metrics(facts, *out.mutable_get_metrics()); break;
    case OperatorResponse::GET_LOGGING_LEVEL:
      out.mutable_get_logging_level()->set_level(facts.logs_debug ? 1 : 0);
      break;
    case OperatorResponse::GET_STATE: add_state(view, *out.mutable_get_state()); break;
    case OperatorResponse::GET_AGENTS: add_agents(view, *out.mutable_get_agents()); break;
    case OperatorResponse::GET_FRAMEWORKS:
      add_frameworks(view, *out.mutable_get_frameworks());
      break;
    case OperatorResponse::GET_EXECUTORS: add_executors(view, *out.mutable_get_executors()); break;
    case OperatorResponse::GET_TASKS: add_tasks(view, *out.mutable_get_tasks()); break;
    case OperatorResponse::GET_ROLES: add_roles(facts, *out.mutable_get_roles()); break;
    case OperatorResponse::GET_WEIGHTS: add_weights(view, *out.mutable_get_weights()); break;
    case OperatorResponse::GET_MASTER: add_master(facts, *out.mutable_get_master()); break;
    case OperatorResponse::GET_QUOTA:
      add_quotas(view, *out.mutable_get_quota()->mutable_status());
      break;
    case OperatorResponse::GET_MAINTENANCE_SCHEDULE:
      add_schedule(view.maintenance.record,
                   *out.mutable_get_maintenance_schedule()->mutable_schedule());
      break;
    case OperatorResponse::GET_MAINTENANCE_STATUS:
      add_machines(view.maintenance, *out.mutable_get_maintenance_status()->mutable_status());
      break;
    default: break;
  }
  return out;
}

mesos::v1::master::Event first_event(const core::View& view) {
  mesos::v1::master::Event event;
  event.set_type(mesos::v1::master::Event::SUBSCRIBED);
  add_state(view, *event.mutable_subscribed()->mutable_get_state());
  event.mutable_subscribed()->set_heartbeat_interval_seconds(15);
  return event;
}

}  // namespace synod::master
