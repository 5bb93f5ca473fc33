#include "orchestration/services/metronome/run_app.h"

#include <algorithm>
#include <array>

#include "orchestration/services/core/failover/lost_nodes.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/spec/app_json.h"
#include "orchestration/services/spec/app_limits.h"
#include "orchestration/services/spec/failover/fields.h"
#include "orchestration/translate/output.h"
#include "orchestration/translate/process_limit.h"

namespace synod::services {
namespace {

using Json = json::Value;

// A run that may be tried again ends by its job's deadline, not by a number of failures.
constexpr std::uint32_t tries_max = core::restarts_of_run_max;

// Where a run says what an app calls otherwise.
constexpr std::array<std::pair<std::string_view, std::string_view>, 3> names_in_run = {{
    {"fetch", "/run/artifacts"},
    {"constraints", "/run/placement/constraints"},
    {"maxLaunchDelaySeconds", "/run/maxLaunchDelay"},
}};

bool is_empty(const Json& value) {
  return value.is_null() || (value.is_array() && value.items().empty()) ||
         (value.is_object() && value.members().empty());
}

// Secrets alone need no image.
bool has_folders(const Json& volumes) {
  return std::any_of(volumes.items().begin(), volumes.items().end(),
                     [](const Json& volume) { return volume.find("secret") == nullptr; });
}

Json container_of(const Json& run, JobFaults* faults) {
  const Json& docker = run["docker"];
  const Json& ucr = run["ucr"];
  Json container = Json::object();
  if (!docker.is_null() && !docker.is_object()) {
    faults->push_back({"/run/docker", "must be an object"});
  } else if (!docker.is_null()) {
    Json parts = docker;
    container.set("type", "DOCKER").set("docker", parts.set("network", "HOST"));
  } else if (!ucr.is_null()) {
    const Json& image = ucr["image"];
    const std::string_view kind = image["kind"].as_string();
    if (!kind.empty() && kind != "docker") {
      faults->push_back({"/run/ucr/image/kind", "must be docker"});
    }
    if (ucr["privileged"].as_bool()) {
      faults->push_back({"/run/ucr/privileged", "is not supported; use docker"});
    }
    container.set("type", "MESOS")
        .set("docker", Json::object({{"image", image["id"]},
                                     {"forcePullImage", image["forcePull"].as_bool()}}));
  } else if (has_folders(run["volumes"])) {
    faults->push_back({"/run/volumes", "need docker or ucr"});
  }
  if (!docker.is_null() && !ucr.is_null()) {
    faults->push_back({"/run/ucr", "cannot be combined with docker"});
  }
  return container.set("volumes", run["volumes"]);
}

// [[attribute, operator, value]]
Json constraints_of(const Json& run) {
  Json all = Json::array();
  for (const Json& constraint : run["placement"]["constraints"].items()) {
    const std::string_view said = constraint["operator"].as_string();
    Json one = Json::array();
    one.push(constraint["attribute"]).push(said == "EQ" ? "IS" : said).push(constraint["value"]);
    all.push(one);
  }
  return all;
}

// Where the run says what is wrong at `path` of the app.
std::string path_in_run(const std::string& path, const Json& run) {
  const std::size_t end = std::min(path.find_first_of("/(", 1), path.size());
  const std::string field = path.substr(1, end - 1);
  for (const auto& [name, place] : names_in_run) {
    if (field == name) {
      return std::string(place) + path.substr(end);
    }
  }
  if (path.starts_with("/container/volumes")) {
    return "/run/volumes";
  }
  if (field == "unreachableStrategy") {
    return "/run/stopAfterSeconds";
  }
  if (field == "container") {
    return run.find("docker") != nullptr ? "/run/docker" : "/run/ucr";
  }
  return run.find(field) != nullptr ? "/run" + path : "/run";
}

// The scheduler cannot enforce a timeout on a lost node. A lease that is a little longer does, and
// stops no run that the timeout would not have stopped.
void lease_for_timeout(Duration timeout, core::App* app) {
  const Duration lease = timeout + lease_min;
  if (!app->stops_after_written && app->stops_after == Duration() && lease <= lease_max) {
    app->stops_after_written = app->stops_after = lease;
  }
}

}  // namespace

core::App app_of_run(const Json& run, const std::string& name, JobFaults* faults) {
  Json app = Json::object({{"id", "/" + name}});
  for (const char* same : {"cmd", "args", "cpus", "mem", "disk", "env", "secrets", "user"}) {
    if (const Json* value = run.find(same); value != nullptr && !is_empty(*value)) {
      app.set(same, *value);
    }
  }
  for (const char* same : {"taskKillGracePeriodSeconds", "priority"}) {
    if (const Json* value = run.find(same)) {
      app.set(same, *value);
    }
  }
  app.set("maxLaunchDelaySeconds", run["maxLaunchDelay"]);
  app.set("unreachableStrategy", Json::object({{"stopAfterSeconds", run["stopAfterSeconds"]}}));
  if (!run["docker"].is_null() || !run["ucr"].is_null() || !is_empty(run["volumes"])) {
    app.set("container", container_of(run, faults));
  }
  if (!is_empty(run["placement"]["constraints"])) {
    app.set("constraints", constraints_of(run));
  }
  if (!is_empty(run["artifacts"])) {
    app.set("fetch", run["artifacts"]);
  }
  Faults found;
  core::App read = restored_from(new_app(), app, &found);
  if (found.empty()) {
    check_rules(read, &found);
  }
  for (const Fault& fault : found) {
    faults->push_back({path_in_run(fault.path, run), fault.text});
  }
  if (!found.empty()) {
    return {};
  }
  const bool retries = run["restart"]["policy"].as_string() == "ON_FAILURE";
  read.restart = retries ? core::RestartPolicy::on_failure : core::RestartPolicy::never;
  read.requeues = run["restart"]["requeueOnEviction"].as_bool();
  read.restarts_max =
      static_cast<std::uint32_t>(run["restart"]["maxAttempts"].as_int(tries_max + 1) - 1);
  return read;
}

core::App app_of_run(const jobs::Job& job, const std::string& name) {
  const auto run = json::parse(job.run);
  JobFaults faults;
  core::App app = app_of_run(run ? *run : Json(), name, &faults);
  app.name = name;
  app.keeps_all_output = job.keeps_all_output;
  app.labels[core::job_label] = job.id;
  app.forbids_overlap = job.schedule && job.schedule->forbid;
  if (app.forbids_overlap && job.timeout) {
    lease_for_timeout(*job.timeout, &app);
  }
  for (const char* key : {translate::output_label, translate::process_limit_label}) {
    if (const auto label = job.labels.find(key); label != job.labels.end()) {
      app.labels.insert(*label);
    }
  }
  return app;
}

void check_run_limits(const jobs::Job& job, JobFaults* faults) {
  const auto run = json::parse(job.run);
  Faults found;
  check_limits(app_of_run(job, "job"), &found);
  for (const Fault& fault : found) {
    faults->push_back({path_in_run(fault.path, run ? *run : Json()), fault.text});
  }
}

jobs::Seen seen_from(const core::Core::Entry* app) {
  jobs::Seen seen;
  if (app == nullptr) {
    return seen;
  }
  seen.leaves = app->removed;
  seen.sight = jobs::Sight::waiting;
  if (app->instances.empty()) {
    return seen;
  }
  const core::Instance& instance = app->instances.begin()->second;
  seen.task_id = instance.task_id;
  seen.agent_id = instance.agent_id;
  seen.why = instance.last;
  if (app->app.keeps == core::Keeps::volumes && !instance.home_is_new) {
    seen.home = instance.home;
    seen.home_name = instance.home_name;
  }
  if (core::awaits_fence(app->app, instance)) {
    seen.sight = jobs::Sight::running;
    seen.task_id = instance.lost_task;
    seen.why = "may still run on " + instance.home_name + ", which is unreachable";
    return seen;
  }
  if (!instance.task_id.empty() && instance.phase != core::Phase::storing) {
    seen.why.clear();
  }
  switch (instance.phase) {
    case core::Phase::waiting:
    case core::Phase::restarting:
      seen.sight = instance.lost_task.empty() ? jobs::Sight::waiting : jobs::Sight::lost;
      break;
    case core::Phase::storing: break;
    case core::Phase::launching: seen.sight = jobs::Sight::launching; break;
    case core::Phase::running:
    case core::Phase::leaving:
    case core::Phase::stopping: seen.sight = jobs::Sight::running; break;
    case core::Phase::failed: seen.sight = jobs::Sight::failed; break;
    case core::Phase::resting:
    case core::Phase::finished: seen.sight = jobs::Sight::finished; break;
  }
  return seen;
}

}  // namespace synod::services
