// /metrics/snapshot: a flat object of numbers.

#include <algorithm>
#include <map>

#include "orchestration/master/views/documents.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/translate/amounts.h"
#include "platform/base/text/strings.h"
#include "platform/http/message.h"
#include "platform/http/prometheus.h"
#include "platform/json/writer.h"

namespace synod::master {

namespace {

using mesos::milliseconds;
using Numbers = std::map<std::string, double>;

void count_resources(const core::View& view, Numbers& out) {
  resources::Resources total;
  resources::Resources used;
  resources::Resources offered;
  for (const auto& agent : view.agents) {
    total.add(agent->total);
    used.add(agent->allocated);
    offered.add(agent->offered);
  }
  for (const std::string name : {"cpus", "gpus", "mem", "disk"}) {
    const double all = translate::milli_to_double(total.nonrevocable().scalar(name));
    const double taken = translate::milli_to_double(used.nonrevocable().scalar(name));
    out["master/" + name + "_total"] = all;
    out["master/" + name + "_used"] = taken;
    out["master/" + name + "_percent"] = all > 0 ? taken / all : 0.0;
    out["allocator/mesos/resources/" + name + "/total"] = all;
    out["allocator/mesos/resources/" + name + "/offered_or_allocated"] =
        taken + translate::milli_to_double(offered.nonrevocable().scalar(name));
    const double revocable = translate::milli_to_double(total.revocable().scalar(name));
    const double taken_back = translate::milli_to_double(used.revocable().scalar(name));
    out["master/" + name + "_revocable_total"] = revocable;
    out["master/" + name + "_revocable_used"] = taken_back;
    out["master/" + name + "_revocable_percent"] = revocable > 0 ? taken_back / revocable : 0.0;
  }
}

void count_tasks(const core::View& view, Numbers& out) {
  for (const core::TaskState state :
       {core::TaskState::staging, core::TaskState::starting, core::TaskState::running,
        core::TaskState::killing, core::TaskState::finished, core::TaskState::failed,
        core::TaskState::killed, core::TaskState::error, core::TaskState::lost,
        core::TaskState::dropped, core::TaskState::gone, core::TaskState::gone_by_operator,
        core::TaskState::unreachable}) {
    out["master/tasks_" + short_name(state)] = 0;
  }
  for (const auto& agent : view.agents) {
    for (const auto& task : agent->tasks) {
      if (!core::is_terminal(task.state)) {
        ++out["master/tasks_" + short_name(task.state)];
      }
    }
  }
  for (const auto& framework : view.frameworks) {
    out["master/tasks_unreachable"] += static_cast<double>(framework->unreachable_tasks.size());
  }
  for (const auto& ended : view.counters.tasks_ended) {
    out["master/tasks_" + short_name(ended.first)] = static_cast<double>(ended.second);
  }
}

// Of what is offered or allocated, as the allocator counts a role's share.
void count_roles(const core::View& view, Numbers& out) {
  std::map<std::string, resources::Resources> held;
  resources::Resources total;
  for (const auto& agent : view.agents) {
    total.add(agent->total);
    for (const auto& task : agent->tasks) {
      if (!core::is_terminal(task.state)) {
        held[task.role].add(task.resources);
      }
    }
    for (const core::ExecutorView& executor : agent->executors) {
      held[executor.role].add(executor.resources);
    }
    for (const core::OfferView& offer : agent->offers) {
      held[offer.role].add(offer.resources);
    }
  }
  for (const auto& [role, resources] : held) {
    double& share = out["allocator/mesos/roles/" + role + "/shares/dominant"];
    for (const char* name : {"cpus", "gpus", "mem", "disk"}) {
      const double all = translate::milli_to_double(total.nonrevocable().scalar(name));
      const double own = translate::milli_to_double(resources.nonrevocable().scalar(name));
      share = std::max(share, all > 0 ? own / all : 0.0);
    }
  }
  for (const core::QuotaRecord& record : view.quotas) {
    const std::string prefix = "allocator/mesos/quota/roles/" + record.role + "/resources/";
    for (const auto& [bound, amounts] :
         {std::pair("/guarantee", &record.quota.guarantees), {"/limit", &record.quota.limits}}) {
      for (const auto& [name, milli] : *amounts) {
        out[prefix + name + bound] = translate::milli_to_double(milli);
        double used = 0;
        for (const auto& [role, resources] : held) {
          const bool is_within = role == record.role || role.starts_with(record.role + "/");
          used += is_within ? translate::milli_to_double(resources.scalar(name)) : 0.0;
        }
        out[prefix + name + "/offered_or_allocated"] = used;
      }
    }
  }
}

void count_frameworks(const core::View& view, Numbers& out) {
  std::map<core::FrameworkId, std::string> prefixes;
  for (const auto& framework : view.frameworks) {
    const std::string prefix = "master/frameworks/" + http::percent_encode(framework->info.name) +
                               "/" + framework->id.value + "/";
    prefixes[framework->id] = prefix + "tasks/active/task_";
    out[prefix + "subscribed"] = framework->state == core::FrameworkView::State::connected ? 1 : 0;
    for (const char* state : {"staging", "starting", "running", "killing"}) {
      out[prefixes[framework->id] + state] = 0;
    }
    out[prefixes[framework->id] + "unreachable"] =
        static_cast<double>(framework->unreachable_tasks.size());
  }
  for (const auto& agent : view.agents) {
    for (const auto& task : agent->tasks) {
      const auto prefix = prefixes.find(task.framework);
      if (prefix != prefixes.end() && !core::is_terminal(task.state)) {
        ++out[prefix->second + short_name(task.state)];
      }
    }
  }
}

// Metrics use the names of Mesos' v0 API, in lower case: "reason_slave_removed".
std::string reason_label(std::int32_t reason) {
  if (!mesos::v1::TaskStatus::Reason_IsValid(reason)) {
    return "reason_" + std::to_string(reason);
  }
  std::string name = text::to_lower(
      mesos::v1::TaskStatus::Reason_Name(static_cast<mesos::v1::TaskStatus::Reason>(reason)));
  const std::string_view agent = "agent";
  const std::size_t at = name.find(agent);
  return at == std::string::npos ? name : name.replace(at, agent.size(), "slave");
}

void count_reasons(const core::Counters& counters, Numbers& out) {
  for (const char* name : {"master/reason_invalid_offers", "master/reason_slave_removed",
                           "slave/reason_executor_terminated"}) {
    out[std::string("master/task_lost/source_") + name] = 0;
  }
  for (const auto& [key, count] : counters.task_reasons) {
    const auto& [state, source, reason] = key;
    const char* from = source == core::StatusSource::master  ? "/source_master/"
                       : source == core::StatusSource::agent ? "/source_slave/"
                                                             : "/source_executor/";
    out["master/task_" + short_name(state) + from + reason_label(reason)] =
        static_cast<double>(count);
  }
}

// The master applies or rejects an operation at once, so none is ever in another state.
void count_operations(const core::Counters& counters, Numbers& out) {
  using resources::Change;
  const std::map<Change, std::string> types = {
      {Change::reserve, "reserve/"},  {Change::unreserve, "unreserve/"},
      {Change::create, "create/"},    {Change::destroy, "destroy/"},
      {Change::grow, "grow_volume/"}, {Change::shrink, "shrink_volume/"}};
  for (const auto& [change, type] : types) {
    const auto of = [wanted = change](const auto& counts) {
      const auto it = counts.find(wanted);
      return it == counts.end() ? 0.0 : static_cast<double>(it->second);
    };
    for (const std::string& prefix :
         {std::string("master/operations/"), "master/operations/" + type}) {
      out[prefix + "finished"] += of(counters.operations_finished);
      out[prefix + "error"] += of(counters.operations_rejected);
      out[prefix + "total"] += of(counters.operations_finished) + of(counters.operations_rejected);
      for (const char* state :
           {"pending", "recovering", "unreachable", "failed", "dropped", "gone_by_operator"}) {
        out[prefix + state] = 0;
      }
    }
  }
}

// Counts of what cannot happen here. Every call comes by HTTP and is answered, so libprocess'
// messages do not exist and none is dropped. No rate limit delays marking an agent unreachable.
void put_impossible(Numbers& out) {
  for (const char* name :
       {"dropped_messages", "messages_authenticate", "messages_deactivate_framework",
        "messages_update_slave", "slave_unreachable_canceled"}) {
    out[std::string("master/") + name] = 0;
  }
}

void put_statistics(const Statistics& statistics, Numbers& out) {
  for (const auto& [name, count] : statistics.messages) {
    out[std::string("master/messages_").append(name)] = static_cast<double>(count);
  }
  for (const auto& [name, count] : statistics.outcomes) {
    out[std::string("master/").append(name)] = static_cast<double>(count);
  }
  out["master/slave_unreachable_scheduled"] = static_cast<double>(statistics.unreachable_scheduled);
  out["registrar/queued_operations"] = static_cast<double>(statistics.registry_queued);
  out["registrar/state_fetch_ms"] = milliseconds(statistics.registry_read);
  put_timings("registrar/state_store_ms", statistics.registry_writes, out);
  put_timings("allocator/mesos/allocation_run_ms", statistics.allocation_runs, out);
  put_timings("allocator/mesos/allocation_run_latency_ms", statistics.allocation_waits, out);
}

void put_system(const ports::Host& host, Numbers& out) {
  out["system/cpus_total"] = static_cast<double>(host.cpus_milli()) / 1000;
  out["system/mem_total_bytes"] = static_cast<double>(host.memory_bytes());
  if (const auto usage = host.usage(); usage) {
    out["system/load_1min"] = usage->load_one_minute;
    out["system/load_5min"] = usage->load_five_minutes;
    out["system/load_15min"] = usage->load_fifteen_minutes;
    out["system/mem_free_bytes"] = static_cast<double>(usage->memory_available_bytes);
  }
}

Numbers numbers_of(const Facts& facts) {
  const core::View& view = *facts.picture.view;
  const core::Core::Summary& summary = facts.picture.summary;
  const core::Counters& counters = view.counters;
  Numbers out;
  auto put = [&out](const char* name, auto value) { out[name] = static_cast<double>(value); };
  put("master/elected", 1);
  put("registrar/log/recovered", 1);  // a master serves this page only once it has read its state
  put("master/uptime_secs",
      static_cast<double>(facts.now.millis - facts.self.started.millis) / 1000.0);
  put("master/outstanding_offers", summary.offers);
  put("master/slaves_active", summary.agents_registered);
  put("master/slaves_connected", summary.agents_registered);
  put("master/slaves_disconnected", summary.agents_disconnected);
  put("master/slaves_inactive", summary.agents_disconnected);
  put("master/slaves_unreachable", view.unreachable.size());
  put("master/slave_registrations", counters.agents_registered);
  put("master/slave_reregistrations", counters.agents_reregistered);
  put("master/slave_removals", counters.agents_removed);
  put("master/recovery_slave_removals", counters.agents_not_recovered);
  put("master/slave_removals/reason_unhealthy", counters.agents_unreachable);
  put("master/slave_unreachable_completed", counters.agents_unreachable);
  put("master/frameworks_active", summary.frameworks_connected);
  put("master/frameworks_connected", summary.frameworks_connected);
  put("master/frameworks_disconnected", summary.frameworks_disconnected);
  put("master/frameworks_inactive", summary.frameworks_disconnected);
  put("master/messages_launch_tasks", counters.calls_accept);
  put("master/messages_decline_offers", counters.calls_decline);
  put("master/valid_status_updates", counters.status_updates_valid);
  put("master/invalid_status_updates", counters.status_updates_invalid);
  put("master/valid_status_update_acknowledgements", counters.acknowledgements_valid);
  put("master/invalid_status_update_acknowledgements", counters.acknowledgements_invalid);
  put("master/valid_operation_status_update_acknowledgements",
      counters.operation_acknowledgements_valid);
  put("master/invalid_operation_status_update_acknowledgements",
      counters.operation_acknowledgements_invalid);
  put("master/messages_resource_request", facts.api.resource_requests);
  put("master/event_queue_messages", facts.api.queued);
  put("master/operator_event_stream_subscribers", facts.api.operator_streams);
  put("registrar/log/ensemble_size", facts.picture.masters.size());
  put("allocator/mesos/allocation_runs", counters.allocation_turns);
  put("synod/master_epoch", facts.picture.leadership.epoch.value());
  put("synod/offers_made", counters.offers_made);
  put("synod/offers_rescinded", counters.offers_rescinded);
  put("synod/tasks_launched", counters.tasks_launched);
  put("synod/longest_step_ms", milliseconds(facts.steps.longest.took));
  put("synod/busiest_step_ms", milliseconds(facts.steps.busiest.worked));
  put("synod/state_write_failing", facts.picture.registry_trouble.has_value());
  put_statistics(facts.picture.statistics, out);
  if (facts.options.host != nullptr) {
    put_system(*facts.options.host, out);
  }
  count_resources(view, out);
  count_tasks(view, out);
  count_reasons(counters, out);
  count_operations(counters, out);
  put_impossible(out);
  return out;
}

}  // namespace

std::string metrics_page(const Facts& facts) {
  json::Writer json;
  json.begin_object();
  // Not for Prometheus, where a name must not depend on what runs.
  Numbers numbers = numbers_of(facts);
  count_roles(*facts.picture.view, numbers);
  count_frameworks(*facts.picture.view, numbers);
  for (const auto& number : numbers) {
    json.field(number.first, number.second);
  }
  json.end_object();
  return json.take();
}

std::string metrics_text(const Facts& facts) {
  http::MetricsWriter out;
  for (const auto& [name, value] : numbers_of(facts)) {
    out.gauge(name).add(value);
  }
  out.add_steps(facts.steps);
  return out.take();
}

}  // namespace synod::master
