#include "orchestration/controllers/health/cpu_usage.h"

#include <algorithm>

#include "orchestration/controllers/nodes/node_routes.h"
#include "orchestration/master/views/health.h"
#include "orchestration/master/views/why.h"
#include "platform/base/text/strings.h"
#include "platform/json/writer.h"

namespace synod::health {
namespace {

// `wanted`: beginnings of task IDs, separated by commas.
std::string cpu_usage_of(const master::Moment& moment, const std::string& wanted) {
  const auto prefixes = text::split(wanted, ',');
  const master::core::View& view = *moment.picture->view;
  std::int64_t unresponsive = 0;
  json::Writer out;
  out.begin_object().key("tasks").begin_array();
  for (const auto& agent : view.agents) {
    const master::AgentReport* report = moment.reports->find(agent->id);
    if (report == nullptr || master::is_silent(*agent)) {
      ++unresponsive;
      continue;
    }
    for (const auto& [key, used] : report->executors) {
      const std::string& id = key.second;
      if (std::ranges::any_of(prefixes, [&id](auto prefix) { return id.starts_with(prefix); })) {
        out.begin_object()
            .field("id", id)
            .field("framework_id", key.first.value)
            .field("at_ms", static_cast<std::int64_t>(used.at_seconds * 1000))
            .field("cpu_ms", static_cast<std::int64_t>(used.cpu_seconds * 1000))
            .field("mem_milli", static_cast<std::int64_t>(used.mem_mib * 1000))
            .end_object();
      }
    }
  }
  return out.end_array().field("unresponsive_agents", unresponsive).end_object().take();
}

}  // namespace

void serve_cpu_usage(const master::ExtensionHost& host) {
  const auto list = [&host](const http::Request& request, http::Responder to) {
    host.assess([wanted = request.query.contains("tasks") ? request.query.at("tasks") : "",
                 reply = nodes::reply_to(std::move(to))](const master::Moment& moment) {
      reply(http::json_response(200, cpu_usage_of(moment, wanted)));
    });
  };
  host.router.add("GET", "/synod/v1/cpu-usage", {access::Right::read, access::Where::root},
                  host.on_leader(list));
}

}  // namespace synod::health
