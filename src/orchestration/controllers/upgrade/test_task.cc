#include "orchestration/controllers/upgrade/test_task.h"

#include <algorithm>

#include "platform/json/value.h"

namespace synod::upgrade {
namespace {

constexpr char test_namespace[] = "synod-self-test";

std::string label_of(std::string host) {
  std::ranges::replace_if(
      host, [](char c) { return c == '.' || c == ':'; }, '-');
  return "at-" + host + "-node";  // an IPv6 address may begin or end with a colon
}

json::Value definition_of(const TestTask& task) {
  using Json = json::Value;
  return Json::object(
      {{"id", "/" + task.app_name()},
       {"args", Json::Array{"/usr/bin/synod", "cluster", "self-test", "--as=" + task.host_name(),
                            "--ingress=" + task.ingress}},
       {"cpus", 0.01},
       {"mem", 48},
       {"priority", 0},  // it preempts nothing
       {"restartPolicy", "never"},
       {"taskKillGracePeriodSeconds", 0},
       {"constraints", Json::array().push(Json::Array{"@agent", "IS", task.agent_id})},
       {"portDefinitions", Json::array().push(Json::object({{"port", test_service_port}}))},
       {"labels", Json::object({{"ingress", task.host_name()}, {"synod.auto-remove", "true"}})}});
}

}  // namespace

std::string TestTask::app_name() const { return test_namespace + ("/" + label_of(host)); }

std::string TestTask::host_name() const { return label_of(host) + "." + test_namespace + ".synod"; }

std::optional<http::Request> request_for(const TestTask& task, std::string_view verb) {
  http::Request request;
  if (verb == "start") {
    request.method = "POST";
    request.target = "/v2/apps";
    request.headers.set("content-type", "application/json");
    request.body = json::to_string(definition_of(task));
  } else if (verb == "show") {
    request.target = "/synod/v1/services?app=" + http::percent_encode(task.app_name());
  } else if (verb == "end") {
    request.method = "DELETE";
    request.target = "/v2/apps/" + task.app_name() + "?force=true";
  } else {
    return std::nullopt;
  }
  return request;
}

}  // namespace synod::upgrade
