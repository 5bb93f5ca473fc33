#include "orchestration/services/marathon/views_pods.h"

#include <algorithm>

#include "orchestration/services/spec/pods.h"
#include "orchestration/services/spec/time_text.h"
#include "platform/base/text/strings.h"

namespace synod::services {
namespace {

using Json = json::Value;
using core::Phase;

const char* status_of(const core::App& app, const core::Instance& instance) {
  switch (instance.phase) {
    case Phase::storing:
    case Phase::launching: return "STAGING";
    case Phase::running: return core::Core::passes(app, instance) ? "STABLE" : "DEGRADED";
    case Phase::leaving:
    case Phase::stopping: return "TERMINAL";
    default: return "PENDING";
  }
}

double amount(std::int64_t milli) { return static_cast<double>(milli) / 1000; }

Json container_view(const PodContainer& container, const core::Instance& instance,
                    const ContainerNews& news, bool reads) {
  const bool checked = !container.app.health_checks.empty();
  Json endpoints = Json::array();
  for (const PodEndpoint& endpoint : container.endpoints) {
    Json one = Json::object({{"name", endpoint.name}});
    if (endpoint.place && *endpoint.place < instance.ports.size()) {
      one.set("allocatedHostPort", instance.ports[*endpoint.place]);
    }
    if (checked) {
      one.set("healthy", news.healthy == true);
    }
    endpoints.push(std::move(one));
  }
  const std::int64_t since_ms = news.since_ms != 0 ? news.since_ms : instance.staged_ms;
  Json json = Json::object({{"name", container.name},
                            {"status", text::to_upper(to_string(news.state))},
                            {"statusSince", time_text(since_ms)},
                            {"containerId", container_task(instance.task_id, container.name)},
                            {"endpoints", endpoints},
                            {"conditions", Json::array()},
                            {"resources", Json::object({{"cpus", amount(container.app.cpus_milli)},
                                                        {"mem", amount(container.app.mem_milli)},
                                                        {"disk", amount(container.app.disk_milli)},
                                                        {"gpus", 0}})},
                            {"lastUpdated", time_text(std::max(since_ms, news.changed_ms))},
                            {"lastChanged", time_text(std::max(since_ms, news.changed_ms))}});
  if (checked && news.healthy) {
    json.set("conditions",
             Json::array().push(Json::object({{"name", "healthy"},
                                              {"value", *news.healthy ? "true" : "false"},
                                              {"lastChanged", time_text(news.changed_ms)},
                                              {"lastUpdated", time_text(news.changed_ms)}})));
  }
  if (reads && !news.message.empty()) {
    json.set("message", news.message);
  }
  if (resources::is_terminal(news.state)) {
    json.set("termination", Json::object({{"message", reads ? news.message : ""}}));
  }
  return json;
}

Json history_of(const core::Core::Entry& entry, const PodSurroundings& around) {
  Json history = Json::array();
  for (const auto& [index, instance] : entry.instances) {
    for (const PastRun& run : around.runs.of({entry.app.name, core::place_of(index)})) {
      history.push(Json::object({{"instanceID", run.task_id},
                                 {"startedAt", time_text(run.started_ms)},
                                 {"terminatedAt", time_text(run.ended_ms)},
                                 {"message", around.reads ? run.how : ""},
                                 {"containers", Json::array()}}));
    }
  }
  return history;
}

}  // namespace

Json pod_view(const core::App& app) {
  return pod_to_json(app).set("version", time_text(app.changed_ms));
}

Json pod_as_seen(const Json& pod) {
  Json seen = Json::object();
  Json hidden = Json::array();
  for (const auto& [name, value] : pod.members()) {
    if (name == "id" || name == "version" || name == "scaling" || name == "scheduling") {
      seen.set(name, value);
    } else {
      hidden.push(name);
    }
  }
  return seen.set("hidden", hidden);
}

Json pod_instance_view(const core::Core::Entry& entry, const core::Instance& instance,
                       const PodSurroundings& around) {
  const core::App& app = core::Core::ran(entry, instance);
  const Pod pod = pod_of(app);
  const PodNews* news = around.pods.news_of(instance.task_id);
  Json containers = Json::array();
  std::int64_t changed_ms = std::max(instance.staged_ms, instance.started_ms);
  for (const PodContainer& container : pod.containers) {
    const auto one = news == nullptr ? PodNews::const_iterator() : news->find(container.name);
    const bool known = news != nullptr && one != news->end();
    containers.push(
        container_view(container, instance, known ? one->second : ContainerNews(), around.reads));
    changed_ms = std::max(changed_ms, known ? one->second.changed_ms : 0);
  }
  return Json::object(
      {{"id", instance.task_id},
       {"status", status_of(app, instance)},
       {"statusSince", time_text(std::max(instance.staged_ms, instance.started_ms))},
       {"agentHostname", instance.host},
       {"agentId", instance.agent_id},
       {"conditions", Json::array()},
       {"resources", Json::object({{"cpus", amount(app.cpus_milli)},
                                   {"mem", amount(app.mem_milli)},
                                   {"disk", amount(app.disk_milli)},
                                   {"gpus", 0}})},
       {"networks", Json::array()},
       {"containers", containers},
       {"specReference", "/v2/pods/" + app.name + "::versions/" + time_text(app.changed_ms)},
       {"localVolumes", Json::array()},
       {"lastUpdated", time_text(changed_ms)},
       {"lastChanged", time_text(changed_ms)}});
}

Json pod_status_view(const core::Core::Entry& entry, const PodSurroundings& around) {
  Json instances = Json::array();
  std::uint32_t stable = 0;
  std::int64_t changed_ms = entry.app.changed_ms;
  for (const auto& [index, instance] : entry.instances) {
    const core::App& app = core::Core::ran(entry, instance);
    stable += std::string_view(status_of(app, instance)) == "STABLE" ? 1 : 0;
    changed_ms = std::max(changed_ms, instance.started_ms);
    if (!instance.task_id.empty()) {
      instances.push(pod_instance_view(entry, instance, around));
    }
  }
  const Json pod = pod_view(entry.app);
  return Json::object({{"id", "/" + entry.app.name},
                       {"spec", around.reads ? pod : pod_as_seen(pod)},
                       {"status", entry.removed                  ? "TERMINAL"
                                  : stable < entry.app.instances ? "DEGRADED"
                                                                 : "STABLE"},
                       {"statusSince", time_text(changed_ms)},
                       {"instances", instances},
                       {"terminationHistory", history_of(entry, around)},
                       {"lastUpdated", time_text(around.now_ms)},
                       {"lastChanged", time_text(changed_ms)}});
}

}  // namespace synod::services
