#include "orchestration/services/spec/readiness.h"

#include <algorithm>

#include "orchestration/mesos/probe_labels.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/unknown_fields.h"

namespace synod::services {
namespace {

namespace v1 = ::mesos::v1;
using Json = json::Value;

std::int64_t seconds_in(const Json& json, const char* name, std::int64_t otherwise,
                        Faults* faults) {
  const std::int64_t seconds = json.find(name) == nullptr ? otherwise : json[name].as_int(-1);
  if (seconds < 1) {
    faults->push_back({std::string("/readinessChecks(0)/") + name, "error.min", true});
  }
  return seconds;
}

std::string text_or(const Json& json, const char* name, const char* otherwise) {
  return json.find(name) == nullptr ? otherwise : std::string(json[name].as_string());
}

// The check as it is kept; null if there is none.
Json kept_check(const core::App& app) {
  const auto json = json::parse(app.readiness);
  return json && !json->items().empty() ? json->items().front() : Json();
}

std::size_t port_index(const core::App& app, const Json& check) {
  const auto port = std::find_if(
      app.ports.begin(), app.ports.end(),
      [&check](const core::Port& one) { return one.name == check["portName"].as_string(); });
  return static_cast<std::size_t>(port - app.ports.begin());
}

}  // namespace

void read_readiness(const Json& checks, core::App* app, Faults* faults) {
  app->readiness.clear();
  app->ready_statuses.clear();
  if (checks.items().empty()) {
    if (!checks.is_array()) {
      faults->push_back({"/readinessChecks", "error.expected.jsarray", true});
    }
    return;
  }
  const std::string where = "/readinessChecks(0)";
  if (checks.items().size() > 1) {
    faults->push_back({"/readinessChecks", "only one check is supported"});
  }
  const Json& json = checks.items().front();
  const std::string protocol = text_or(json, "protocol", "HTTP");
  if (protocol != "HTTP" && protocol != "HTTPS") {
    faults->push_back({where + "/protocol", "must be HTTP or HTTPS"});
  }
  reject_unknown_fields(json, where,
                        {"name", "protocol", "path", "portName", "intervalSeconds",
                         "timeoutSeconds", "httpStatusCodesForReady"},
                        faults);
  const std::int64_t interval = seconds_in(json, "intervalSeconds", 30, faults);
  const std::int64_t timeout = seconds_in(json, "timeoutSeconds", 10, faults);
  if (timeout >= interval) {
    faults->push_back({where + "/timeoutSeconds", "must be less than intervalSeconds"});
  }
  Json statuses = Json::array();
  for (const Json& status : json["httpStatusCodesForReady"].items()) {
    if (status.as_int() < 100 || status.as_int() > 999) {
      faults->push_back({where + "/httpStatusCodesForReady", "error.min", true});
    }
    statuses.push(status);
    app->ready_statuses.insert(static_cast<std::uint32_t>(status.as_int()));
  }
  if (app->ready_statuses.empty()) {
    statuses.push(200);
    app->ready_statuses = {200};
  }
  app->readiness = json::to_string(
      Json::array().push(Json::object({{"name", text_or(json, "name", "readinessCheck")},
                                       {"protocol", protocol},
                                       {"path", text_or(json, "path", "/")},
                                       {"portName", text_or(json, "portName", "http-api")},
                                       {"intervalSeconds", interval},
                                       {"timeoutSeconds", timeout},
                                       {"httpStatusCodesForReady", statuses}})));
}

void check_readiness(const core::App& app, Faults* faults) {
  const Json check = kept_check(app);
  if (!check.is_null() && port_index(app, check) == app.ports.size()) {
    faults->push_back({"/readinessChecks(0)/portName",
                       "no port is named " + std::string(check["portName"].as_string())});
  }
}

void fill_readiness(const core::App& app, const std::vector<std::uint32_t>& ports,
                    v1::TaskInfo* task) {
  const Json check = kept_check(app);
  if (check["protocol"].as_string() == "HTTPS") {
    mesos::request_https_check(task);
  }
  v1::CheckInfo* target = task->mutable_check();
  const std::size_t index = port_index(app, check);
  target->set_type(v1::CheckInfo::HTTP);
  target->mutable_http()->set_port(index < ports.size() ? ports[index] : 0);
  target->mutable_http()->set_path(std::string(check["path"].as_string()));
  target->set_delay_seconds(0);
  target->set_interval_seconds(check["intervalSeconds"].as_double());
  target->set_timeout_seconds(check["timeoutSeconds"].as_double());
}

Json readiness_view(const core::Core::Entry& entry) {
  Json results = Json::array();
  const std::string name(kept_check(entry.app)["name"].as_string());
  for (const auto& [index, instance] : entry.instances) {
    if (!name.empty() && instance.phase == core::Phase::running && !entry.deployment.empty() &&
        instance.version == entry.app.version) {
      results.push(
          Json::object({{"name", name}, {"taskId", instance.task_id}, {"ready", instance.ready}}));
    }
  }
  return results;
}

}  // namespace synod::services
