#include "orchestration/services/marathon/views.h"

#include <algorithm>
#include <array>

#include "orchestration/services/core/requests.h"
#include "orchestration/services/records/record_json.h"
#include "orchestration/services/spec/app_json.h"
#include "orchestration/services/spec/readiness.h"
#include "orchestration/services/spec/time_text.h"

namespace synod::services {
namespace {

using Json = json::Value;
using core::Misfit;
using core::Phase;
using Entry = core::Core::Entry;

bool has_task(const core::Instance& instance) { return !instance.task_id.empty(); }

struct Counts {
  std::uint64_t staged = 0;
  std::uint64_t running = 0;
  std::uint64_t healthy = 0;
  std::uint64_t unhealthy = 0;
};

template <typename Chosen>
Counts count(const Entry& entry, const Chosen& chosen) {
  Counts counts;
  for (const auto& [index, instance] : entry.instances) {
    if (!has_task(instance) || !chosen(instance)) {
      continue;
    }
    counts.staged += instance.phase == Phase::launching || instance.phase == Phase::storing;
    counts.running += instance.phase == Phase::running;
    counts.healthy += instance.healthy == true;
    counts.unhealthy += instance.healthy == false;
  }
  return counts;
}

void add_counts(const Counts& counts, Json* json) {
  json->set("tasksStaged", counts.staged)
      .set("tasksRunning", counts.running)
      .set("tasksHealthy", counts.healthy)
      .set("tasksUnhealthy", counts.unhealthy);
}

// Only groups with a task in them are told.
void add_stats(const Entry& entry, const char* name, std::int64_t now_ms,
               bool (*chosen)(const Entry&, const core::Instance&), Json* stats) {
  const Counts counts =
      count(entry, [&](const core::Instance& instance) { return chosen(entry, instance); });
  if (counts.staged + counts.running == 0) {
    return;
  }
  Json told = Json::object({{"counts", Json::object({{"staged", counts.staged},
                                                     {"running", counts.running},
                                                     {"healthy", counts.healthy},
                                                     {"unhealthy", counts.unhealthy}})}});
  std::vector<double> ages;
  double sum = 0;
  for (const auto& [index, instance] : entry.instances) {
    if (instance.phase == Phase::running && instance.started_ms != 0 && chosen(entry, instance)) {
      ages.push_back(static_cast<double>(now_ms - instance.started_ms) / 1000);
      sum += ages.back();
    }
  }
  if (!ages.empty()) {
    std::sort(ages.begin(), ages.end());
    told.set("lifeTime", Json::object({{"averageSeconds", sum / static_cast<double>(ages.size())},
                                       {"medianSeconds", ages[ages.size() / 2]}}));
  }
  stats->set(name, Json::object({{"stats", told}}));
}

Json stats_of(const Entry& entry, std::int64_t now_ms) {
  Json stats = Json::object();
  add_stats(
      entry, "startedAfterLastScaling", now_ms,
      [](const Entry& e, const core::Instance& i) { return i.staged_ms >= e.app.scaled_ms; },
      &stats);
  add_stats(
      entry, "withLatestConfig", now_ms,
      [](const Entry& e, const core::Instance& i) { return i.version == e.app.version; }, &stats);
  add_stats(
      entry, "withOutdatedConfig", now_ms,
      [](const Entry& e, const core::Instance& i) { return i.version != e.app.version; }, &stats);
  add_stats(
      entry, "totalSummary", now_ms, [](const Entry&, const core::Instance&) { return true; },
      &stats);
  return stats;
}

bool is_address(const std::string& host) {
  return !host.empty() && host.find_first_not_of("0123456789.") == std::string::npos;
}

Json deployments_of(const Entry& entry) {
  Json deployments = Json::array();
  if (!entry.deployment.empty()) {
    deployments.push(Json::object({{"id", entry.deployment}}));
  }
  return deployments;
}

// Marathon tells of all its reasons, in this order; those that cannot be here count nothing.
struct Reason {
  const char* name;
  int misfit;  // -1: none of ours
};
constexpr std::array<Reason, 10> reasons = {{
    {"UnfulfilledRole", -1},
    {"UnfulfilledConstraint", static_cast<int>(Misfit::constraint)},
    {"NoCorrespondingReservationFound", -1},
    {"AgentMaintenance", -1},
    {"InsufficientCpus", static_cast<int>(Misfit::cpus)},
    {"InsufficientMemory", static_cast<int>(Misfit::mem)},
    {"InsufficientDisk", static_cast<int>(Misfit::disk)},
    {"InsufficientGpus", -1},
    {"InsufficientPorts", static_cast<int>(Misfit::ports)},
    {"DeclinedScarceResources", -1},
}};

const char* misfit_name(Misfit why) {
  return std::find_if(
             reasons.begin(), reasons.end(),
             [why](const Reason& reason) { return reason.misfit == static_cast<int>(why); })
      ->name;
}

using Whys = std::array<std::uint64_t, core::misfits>;

// What one reason declined is not looked at by the next.
Json summary_of(const Whys& whys, std::uint64_t processed) {
  Json summary = Json::array();
  for (const Reason& reason : reasons) {
    const std::uint64_t declined =
        reason.misfit < 0 ? 0 : whys[static_cast<std::size_t>(reason.misfit)];
    summary.push(
        Json::object({{"reason", reason.name}, {"declined", declined}, {"processed", processed}}));
    processed -= std::min(declined, processed);
  }
  return summary;
}

Json offers_view(const core::Tried& tried) {
  Whys last = {};
  for (const auto& [agent, one] : tried.last()) {
    ++last[static_cast<std::size_t>(core::misfit_of(one.rejection))];
  }
  Json summary = Json::object(
      {{"processedOffersCount", tried.processed}, {"unusedOffersCount", tried.unused}});
  if (tried.unused_ms != 0) {
    summary.set("lastUnusedOfferAt", time_text(tried.unused_ms));
  }
  if (tried.used_ms != 0) {
    summary.set("lastUsedOfferAt", time_text(tried.used_ms));
  }
  return summary.set("rejectSummaryLastOffers", summary_of(last, tried.last().size()))
      .set("rejectSummaryLaunchAttempt", summary_of(tried.why, tried.processed));
}

Json unused_offers(const core::Tried& tried) {
  Json offers = Json::array();
  const auto scalar = [](const char* name, std::int64_t milli) {
    return Json::object(
        {{"name", name}, {"scalar", static_cast<double>(milli) / 1000}, {"role", "*"}});
  };
  for (const auto& [agent, one] : tried.last()) {
    const core::Offer& offer = *one.offer;
    Json attributes = Json::array();
    for (const auto& [name, value] : offer.traits) {
      if (name != "hostname" && !name.starts_with('@')) {
        attributes.push(Json::object({{"name", name}, {"text", value}}));
      }
    }
    offers.push(Json::object(
        {{"offer", Json::object({{"id", offer.id},
                                 {"hostname", offer.host},
                                 {"agentId", offer.agent_id},
                                 {"resources", Json::array()
                                                   .push(scalar("cpus", offer.scalars.of("cpus")))
                                                   .push(scalar("mem", offer.scalars.of("mem")))
                                                   .push(scalar("disk", offer.scalars.of("disk")))},
                                 {"attributes", attributes}})},
         {"reason", Json::array().push(misfit_name(core::misfit_of(one.rejection)))},
         {"timestamp", time_text(one.at_ms)}}));
  }
  return offers;
}

}  // namespace

const char* state_of(Phase phase) {
  switch (phase) {
    case Phase::running: return "TASK_RUNNING";
    case Phase::leaving:
    case Phase::stopping: return "TASK_KILLING";
    default: return "TASK_STAGING";
  }
}

Embedded Embedded::from(const std::vector<std::string>& names, Embedded otherwise) {
  if (names.empty()) {
    return otherwise;
  }
  Embedded embedded{};
  embedded.counts = embedded.deployments = true;
  for (std::string name : names) {
    name = name.substr(name.rfind('.') + 1);
    embedded.tasks = embedded.tasks || name == "tasks" || name == "failures";
    embedded.last_failure =
        embedded.last_failure || name == "lastTaskFailure" || name == "failures";
    embedded.task_stats = embedded.task_stats || name == "taskStats";
    embedded.readiness = embedded.readiness || name == "readiness";
  }
  return embedded;
}

Json versioned(const core::App& app) {
  Json json = app_to_json(app);
  return json.set("version", time_text(app.changed_ms))
      .set("versionInfo", Json::object({{"lastScalingAt", time_text(app.scaled_ms)},
                                        {"lastConfigChangeAt", time_text(app.configured_ms)}}));
}

Json task_view(const Entry& entry, const core::Instance& instance) {
  const core::App& app = core::Core::ran(entry, instance);
  Json ports = Json::array();
  for (const std::uint32_t port : instance.ports) {
    ports.push(port);
  }
  Json service_ports = Json::array();
  for (const core::Port& port : app.ports) {
    service_ports.push(port.number);
  }
  Json addresses = Json::array();
  if (const std::string& address = instance.address.empty() ? instance.host : instance.address;
      is_address(address)) {
    addresses.push(Json::object({{"ipAddress", address}, {"protocol", "IPv4"}}));
  }
  Json results = Json::array();
  if (instance.healthy) {
    const core::CheckResults& checks = instance.check_results;
    const auto time = [](std::int64_t ms) { return ms == 0 ? Json() : Json(time_text(ms)); };
    results.push(Json::object({{"alive", *instance.healthy},
                               {"instanceId", instance.task_id},
                               {"consecutiveFailures", checks.failures},
                               {"firstSuccess", time(checks.first_success_ms)},
                               {"lastSuccess", time(checks.last_success_ms)}}));
  }
  Json task = Json::object({{"id", instance.task_id},
                            {"appId", "/" + entry.app.name},
                            {"host", instance.host},
                            {"slaveId", instance.agent_id},
                            {"state", state_of(instance.phase)},
                            {"ports", ports},
                            {"servicePorts", service_ports},
                            {"ipAddresses", addresses},
                            {"stagedAt", time_text(instance.staged_ms)},
                            {"version", time_text(app.configured_ms)},
                            {"healthCheckResults", results},
                            {"role", "*"}});
  if (instance.started_ms != 0) {
    task.set("startedAt", time_text(instance.started_ms));
  }
  return task;
}

Json tasks_view(const Entry& entry) {
  Json tasks = Json::array();
  for (const auto& [index, instance] : entry.instances) {
    if (has_task(instance) && !instance.has_left && !entry.removed) {
      tasks.push(task_view(entry, instance));
    }
  }
  return tasks;
}

Json app_view(const Entry& entry, const Embedded& embedded, const Failures& failures,
              std::int64_t now_ms) {
  Json app = versioned(entry.app);
  if (embedded.counts) {
    add_counts(count(entry, [](const core::Instance&) { return true; }), &app);
  }
  if (embedded.deployments) {
    app.set("deployments", deployments_of(entry));
  }
  if (embedded.readiness) {
    app.set("readinessCheckResults", readiness_view(entry));
  }
  if (embedded.tasks) {
    app.set("tasks", tasks_view(entry));
  }
  const auto failure = failures.find(entry.app.name);
  if (embedded.last_failure && failure != failures.end()) {
    app.set("lastTaskFailure", failure->second);
  }
  if (embedded.task_stats) {
    app.set("taskStats", stats_of(entry, now_ms));
  }
  return app;
}

Json deployment_view(const core::Plan& plan) {
  const std::size_t step = core::current_step(plan);
  const Json steps = steps_to_json(plan);
  Json affected = Json::array();
  std::set<std::string> seen;
  for (const auto& actions : plan.steps) {
    for (const core::Action& action : actions) {
      if (seen.insert(action.app).second) {
        affected.push("/" + action.app);
      }
    }
  }
  Json current = Json::array();
  if (step < plan.steps.size()) {
    for (Json action : steps.items()[step]["actions"].items()) {
      current.push(action.set("readinessCheckResults", Json::array()));
    }
  }
  return Json::object({{"id", plan.id},
                       {"version", time_text(plan.at_ms)},
                       {"affectedApps", affected},
                       {"affectedPods", Json::array()},
                       {"steps", steps},
                       {"currentActions", current},
                       {"currentStep", std::min<std::uint64_t>(step + 1, plan.steps.size())},
                       {"totalSteps", static_cast<std::uint64_t>(plan.steps.size())}});
}

Json queue_view(const core::Core& core, Instant now, std::int64_t now_ms, const QueueParts& parts,
                const Surroundings& around, Reach& reach) {
  Json queue = Json::array();
  for (const auto& [name, entry] : core.apps()) {
    std::uint64_t waiting = 0;
    Instant next = Instant::max();
    Instant since = now;
    for (const auto& [index, instance] : entry.instances) {
      if (instance.phase == Phase::waiting || instance.phase == Phase::restarting) {
        ++waiting;
        next = std::min(next, instance.phase == Phase::waiting ? now : instance.until);
        since = std::min(since, instance.since);
      }
    }
    if (waiting == 0 || !core::is_shown(entry) || !reach.sees(entry)) {
      continue;
    }
    const bool reads = reach.reads(entry);
    const std::int64_t left = next <= now || next == Instant::max() ? 0 : (next - now).millis();
    Json item = Json::object(
        // No role: the Python client takes no field that it does not know.
        {{"app", reads ? versioned(entry.app) : as_seen(versioned(entry.app))},
         {"count", waiting},
         {"since", time_text(now_ms - (now - since).millis())},
         {"delay",
          Json::object({{"timeLeftSeconds", (left + 999) / 1000}, {"overdue", left == 0}})},
         {"processedOffersSummary", offers_view(entry.tried)}});
    if (parts.offers) {
      item.set("lastUnusedOffers", unused_offers(entry.tried));
    }
    if (parts.why) {
      const Json part = Json::object({{"why", to_json(why_of(entry, around))}});
      item.set("why", (reads ? with_output(part) : without_output(part))["why"]);
    }
    queue.push(std::move(item));
  }
  return Json::object({{"queue", queue}});
}

}  // namespace synod::services
