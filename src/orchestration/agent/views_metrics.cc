// An agent's metrics: Mesos' /metrics/snapshot, and /metrics for Prometheus.
#include <algorithm>

#include "orchestration/agent/node.h"
#include "orchestration/agent/runner/limits.h"
#include "orchestration/agent/views.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/translate/amounts.h"
#include "orchestration/translate/resources.h"
#include "platform/http/prometheus.h"

namespace synod::agent {

namespace {

void add_amounts(const char* kind, const resources::Resources& all,
                 const resources::Resources& used, std::map<std::string, double>& metrics) {
  for (const char* name : {"cpus", "mem", "disk", "gpus"}) {
    const double total = translate::milli_to_double(all.scalar(name));
    const double in_use = translate::milli_to_double(used.scalar(name));
    const std::string base = std::string("slave/") + name + kind;
    metrics[base + "_total"] = total;
    metrics[base + "_used"] = in_use;
    metrics[base + "_percent"] = total > 0 ? in_use / total : 0;
  }
}

// Counters by the names of their metrics.
std::map<std::string, std::uint64_t> totals_of(const Counters& counters, const Artifacts& artifacts,
                                               const Sandboxes& sandboxes) {
  std::map<std::string, std::uint64_t> totals = counters.all();
  totals["containerizer/fetcher/task_fetches_succeeded"] = artifacts.fetches_succeeded();
  totals["containerizer/fetcher/task_fetches_failed"] = artifacts.fetches_failed();
  totals["gc/path_removals_succeeded"] = sandboxes.removals_succeeded();
  totals["gc/path_removals_failed"] = sandboxes.removals_failed();
  return totals;
}

struct TaskSample {
  http::MetricLabels labels;
  ports::Usage usage;
  double cpus = 0;
  std::uint64_t memory_limit = 0;
};

// Of a framework's own executor its id stands for all of its tasks.
std::string sample_name(const core::Core& core, const core::ExecutorKey& key) {
  const auto task = core.tasks().find({key.framework, key.executor});
  ::mesos::v1::TaskInfo info;
  return task != core.tasks().end() && info.ParsePartialFromString(task->second.spec.info)
             ? info.name()
             : key.executor;
}

void write_task_samples(const std::vector<TaskSample>& tasks, http::MetricsWriter& out) {
  auto cpu = out.counter("synod_task_cpu_seconds_total", "User and system CPU time of the task.");
  for (const TaskSample& task : tasks) {
    cpu.add(task.labels, task.usage.cpu_user + task.usage.cpu_system);
  }
  auto cpus = out.gauge("synod_task_cpu_limit_cores", "CPU limit of the task, else its request.");
  for (const TaskSample& task : tasks) {
    cpus.add(task.labels, task.cpus);
  }
  auto memory = out.gauge("synod_task_memory_bytes", "Working set of the task.");
  for (const TaskSample& task : tasks) {
    memory.add(task.labels, task.usage.memory_bytes);
  }
  auto limit = out.gauge("synod_task_memory_limit_bytes", "Memory limit of the task.");
  for (const TaskSample& task : tasks) {
    if (task.memory_limit > 0) {
      limit.add(task.labels, task.memory_limit);
    }
  }
}

}  // namespace

json::Value Views::metrics() const {
  const core::Core& core = *node_.core_;
  std::map<std::string, double> values;
  const auto count = [&values](const std::string& name) { values[name] += 1; };
  for (const char* name : {"staging", "starting", "running", "killing"}) {
    values[std::string("slave/tasks_") + name] = 0;
  }
  for (const char* name : {"registering", "running", "terminating"}) {
    values[std::string("slave/executors_") + name] = 0;
  }
  resources::Resources used;
  for (const auto& [key, task] : core.tasks()) {
    if (!is_terminal(task.state)) {
      count("slave/tasks_" + short_name(task.state));
      ::mesos::v1::TaskInfo info;
      info.ParsePartialFromString(task.spec.info);
      if (auto bag = translate::resources_from(info.resources()); bag) {
        used.add(bag->unallocated());
      }
    }
  }
  for (const auto& [key, executor] : core.executors()) {
    count(executor.state == core::ExecutorState::running  ? "slave/executors_running"
          : executor.state == core::ExecutorState::ending ? "slave/executors_terminating"
                                                          : "slave/executors_registering");
  }
  add_amounts("", node_.given_, used.nonrevocable(), values);
  add_amounts("_revocable", node_.options_.oversubscription.revocable, used.revocable(), values);
  values["slave/executors_preempted"] = static_cast<double>(node_.load_watch_->executors_ended());
  values["slave/registered"] = core.registered() ? 1 : 0;
  values["slave/frameworks_active"] = static_cast<double>(core.frameworks().size());
  values["slave/uptime_secs"] =
      static_cast<double>((node_.ports_.lane.now() - node_.started_at_).micros()) / 1e6;
  values["slave/recovery_time_secs"] = static_cast<double>(node_.recovery_time_.micros()) / 1e6;
  for (const auto& [name, total] :
       totals_of(node_.counters_, *node_.artifacts_, *node_.sandboxes_)) {
    values[name] = static_cast<double>(total);
  }
  values["containerizer/fetcher/cache_size_total_bytes"] =
      static_cast<double>(node_.artifacts_->cache_bytes_max());
  values["containerizer/fetcher/cache_size_used_bytes"] =
      static_cast<double>(node_.artifacts_->cache_used_bytes());
  values["gc/path_removals_pending"] = static_cast<double>(node_.sandboxes_->removals_pending());
  if (node_.last_.disk) {
    values["slave/executor_directory_max_allowed_age_secs"] =
        mesos::milliseconds(sandbox_age_max(node_.options_.sandboxes, *node_.last_.disk)) / 1000;
  }
  // One store pulls for both of Mesos' containerizers.
  for (const char* name : {"docker", "mesos/provisioner/docker_store"}) {
    put_timings(std::string("containerizer/") + name + "/image_pull_ms", node_.image_pulls_,
                values);
  }
  values["system/cpus_total"] = static_cast<double>(node_.ports_.host.cpus_milli()) / 1000;
  values["system/mem_total_bytes"] = static_cast<double>(node_.ports_.host.memory_bytes());
  if (node_.last_.machine) {
    values["system/load_1min"] = node_.last_.machine->load_one_minute;
    values["system/load_5min"] = node_.last_.machine->load_five_minutes;
    values["system/load_15min"] = node_.last_.machine->load_fifteen_minutes;
    values["system/mem_free_bytes"] =
        static_cast<double>(node_.last_.machine->memory_available_bytes);
  }
  json::Value out = json::Value::object();
  for (const auto& [name, value] : values) {
    out.set(name, value);
  }
  return out;
}

http::Response Views::prometheus_metrics(const http::Request& request) const {
  // --acls know this data by the paths that it has in Mesos.
  const auto passes = [&request](const char* path) {
    return request.pass.passes(access::Action::get_endpoints, path);
  };
  if (!passes("/metrics/snapshot")) {
    return http::text_response(403, "--acls of this agent deny /metrics/snapshot\n");
  }
  const core::Core& core = *node_.core_;
  http::MetricsWriter out;
  const json::Value snapshot = metrics();
  const auto totals = totals_of(node_.counters_, *node_.artifacts_, *node_.sandboxes_);
  for (const auto& [name, value] : snapshot.members()) {
    (totals.contains(name) ? out.counter(name) : out.gauge(name)).add(value.as_double());
  }
  out.gauge("synod_agent_accepts_tasks", "0 while the agent's disk is full or its node is leaving.")
      .add(core.pressure().any() ? 0 : 1);
  out.add_steps(node_.ports_.lane.steps(ports::steps_span));
  const Fence fence = node_.fence(request.pass);
  std::vector<TaskSample> tasks;
  for (const auto& [key, executor] : core.executors()) {
    const auto usage = node_.last_.executors.find(key);
    if (usage == node_.last_.executors.end() || !passes("/containers") ||
        !fence.shows_container(executor)) {
      continue;
    }
    const auto limits = limits_of(node_.launcher_->options(), core, executor);
    tasks.push_back({{{"task_id", key.executor},
                      {"name", sample_name(core, key)},
                      {"framework_id", key.framework}},
                     usage->second,
                     translate::milli_to_double(std::max(limits.cpus_milli, limits.cpus_milli_max)),
                     static_cast<std::uint64_t>(limits.memory_bytes_max)});
  }
  write_task_samples(tasks, out);
  return http::metrics_response(out.take());
}

}  // namespace synod::agent
