// What runs at the moment, what waits, and who leads.
#include <algorithm>
#include <charconv>
#include <memory>

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/past.h"
#include "orchestration/services/core/suspensions/suspensions.h"
#include "orchestration/services/explain/app_metrics.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/api.h"
#include "orchestration/services/spec/time_text.h"

namespace synod::services {
namespace {

using Json = json::Value;

// Whose API this is: clients choose by it what they may ask.
constexpr char marathon_version[] = "1.10.0";

// What kept all other requests waiting for longest lately.
ports::Steps measured_steps(ports::Lane& lane, const http::Request& request) {
  std::int64_t span = ports::steps_span.seconds();
  const std::string asked = query_of(request, "seconds");  // by who measures
  std::from_chars(asked.data(), asked.data() + asked.size(), span);
  return lane.steps(Duration::seconds(std::clamp<std::int64_t>(span, 1, 120)));
}

}  // namespace

void Api::serve_cluster(http::Router& router) {
  using access::Right;
  using access::Where;
  const auto on = [&](const char* method, const char* pattern, access::Need need, Work work) {
    router.add(method, pattern, need, leader_only(work, Elsewhere::forward));
  };
  on("GET", "/v2/deployments", {Right::see, Where::behind}, &Api::list_deployments);
  on("DELETE", "/v2/deployments/{id}", {Right::change, Where::behind}, &Api::delete_deployment);
  on("PUT", "/v2/deployments/{id}", {Right::change, Where::behind}, &Api::hold_deployment);
  on("GET", "/v2/queue", {Right::see, Where::behind}, &Api::list_queue);
  on("DELETE", "/v2/queue/{id...}", {Right::change, Where::behind}, &Api::end_delay);
  on("DELETE", "/v2/leader", {Right::own, Where::root}, &Api::give_leadership_up);
  // Prometheus scrapes every scheduler, and would get each series of the leader from all of them.
  router.add("GET", "/metrics", {Right::see, Where::root},
             [this, at_leader = leader_only(&Api::metrics, Elsewhere::forward)](
                 const http::Request& request, http::Responder responder) {
               if (http::accepts_prometheus(request) && !leader_status_().leads) {
                 responder.respond(prometheus_metrics(request, {}, ""));
               } else {
                 at_leader(request, std::move(responder));
               }
             });
  on("GET", "/metrics/prometheus", {Right::see, Where::root}, &Api::metrics);
  router.add("GET", "/v2/events", {Right::see, Where::behind},
             leader_only(&Api::listen, Elsewhere::redirect_if_alive));
  router.add("GET", "/ping", {Right::see, Where::open},
             [](const http::Request& request, http::Responder responder) {
               const bool as_json = request.headers.get("accept").starts_with("application/json");
               responder.respond(as_json ? http::json_response(200, "\"pong\"")
                                         : http::text_response(200, "pong"));
             });
  router.add("GET", "/health", {Right::see, Where::open},
             [](const http::Request&, http::Responder responder) {
               responder.respond(http::text_response(200, ""));
             });
  router.add("GET", "/v2/leader", {Right::see, Where::open},
             [this](const http::Request&, http::Responder responder) {
               const std::string leader = leader_status_().leader;
               responder.respond(leader.empty() ? refusal(404, "There is no leader")
                                                : answer(200, Json::object({{"leader", leader}})));
             });
  router.add("GET", "/v2/info", {Right::see, Where::open},
             [this](const http::Request& request, http::Responder responder) {
               const LeaderStatus status = leader_status_();
               if (status.leads || status.leader.empty() || Forward::was_forwarded(request)) {
                 responder.respond(answer(200, info()));
               } else {
                 forward_.send(status.leader, request, std::move(responder));
               }
             });
  router.add("GET", "/v2/plugins", {Right::see, Where::open},
             [](const http::Request&, http::Responder responder) {
               responder.respond(answer(200, Json::object({{"plugins", Json::array()}})));
             });
}

Json Api::info() const {
  const LeaderStatus status = leader_status_();
  return Json::object(
      {{"name", "synod-services"},
       {"version", marathon_version},
       {"buildref", "synod"},
       {"elected", status.leads},
       {"leader", status.leader},
       {"frameworkId", status.framework_id},
       {"marathon_config", Json::object({{"master", status.master},
                                         {"framework_name", "synod-services"},
                                         {"mesos_role", "*"},
                                         {"checkpoint", true},
                                         {"ha", true},
                                         {"features", Json::array()}})},
       {"zookeeper_config", Json::object({{"zk", status.zk}})},
       {"http_config", Json::object({{"http_port", static_cast<std::int64_t>(status.port)},
                                     {"https_port", Json()}})}});
}

const core::Plan* Api::find_plan(const http::Request& request, const std::string& id) const {
  const auto plan = core_.plans().find(id);
  Reach reach(request.pass);
  return plan == core_.plans().end() || !as_seen(plan->second, reach) ? nullptr : &plan->second;
}

void Api::list_deployments(const http::Request& request, http::Responder responder) {
  Json all = Json::array();
  Reach reach(request.pass);
  for (const auto& [id, plan] : core_.plans()) {
    if (const auto seen = as_seen(plan, reach)) {
      all.push(deployment_view(*seen));
    }
  }
  responder.respond(answer(200, all));
}

// Back to what was before; or, with force, nothing more than an end to the waiting.
void Api::delete_deployment(const http::Request& request, http::Responder responder) {
  const std::string id = request.params.at("id");
  const core::Plan* plan = find_plan(request, id);
  if (plan == nullptr) {
    responder.respond(refusal(404, "DeploymentPlan " + id + " does not exist"));
    return;
  }
  if (auto no = forbidden(request.pass, *plan)) {
    responder.respond(std::move(*no));
    return;
  }
  if (!flag(request, "force")) {
    deploy(request, std::move(responder), core::undo(core_, *plan), nullptr, true);
    return;
  }
  const std::uint64_t kept = keep(std::move(responder), [] { return http::Response{202, {}, ""}; });
  submit_(core::Abandon{lane_.now(), kept, id});
}

// Ours: {"held": true} replaces nothing more, false goes on.
void Api::hold_deployment(const http::Request& request, http::Responder responder) {
  http::Response refused;
  const auto json = body_of(request, &refused);
  if (!json) {
    responder.respond(std::move(refused));
    return;
  }
  const Json& held = (*json)["held"];
  if (held.as_bool(true) != held.as_bool(false) || json->members().size() != 1) {  // it is neither
    responder.respond(refusal(Faults{{"/held", "must be true or false, and the only field"}}));
    return;
  }
  const std::string id = request.params.at("id");
  const core::Plan* plan = find_plan(request, id);
  if (plan == nullptr) {
    refuse(std::move(responder), refusal(404, "DeploymentPlan " + id + " does not exist"));
    return;
  }
  if (auto no = forbidden(request.pass, *plan)) {
    responder.respond(std::move(*no));
    return;
  }
  const std::uint64_t kept = keep(std::move(responder), [id] {
    return answer(200, Json::object({{"deploymentId", id}}));
  });
  submit_(core::Hold{lane_.now(), kept, id, held.as_bool()});
}

void Api::list_queue(const http::Request& request, http::Responder responder) {
  const std::vector<std::string> embed = all_of(request, "embed");
  const auto embeds = [&embed](const char* what) { return std::ranges::contains(embed, what); };
  const QueueParts parts{embeds("lastUnusedOffers"), embeds("why")};
  const auto view = [this, parts, pass = request.pass] {
    Reach reach(pass);
    return answer(200, queue_view(core_, lane_.now(), lane_.wall().millis, parts, around_, reach));
  };
  if (!parts.why) {
    responder.respond(view());
    return;
  }
  auto to = std::make_shared<http::Responder>(std::move(responder));
  look_around([view, to] { to->respond(view()); });
}

void Api::end_delay(const http::Request& request, http::Responder responder) {
  const std::string path = core::absolute_name(request.params.at("id"), "");
  const std::string name = core::group_of(path);
  const Entry* entry = find(request, name);
  const bool also_exited = flag(request, "exited");
  const bool resumes = also_exited && entry != nullptr && core::has_half_done_suspension(*entry);
  const bool waits =
      core::last_of(path) == "delay" && entry != nullptr &&
      std::any_of(entry->instances.begin(), entry->instances.end(), [&](const auto& one) {
        return one.second.phase == core::Phase::waiting ||
               one.second.phase == core::Phase::restarting ||
               (also_exited && core::is_over(one.second.phase)) || resumes;
      });
  if (!waits) {
    responder.respond(refusal(404, "Application /" + name + " not found in tasks queue."));
    return;
  }
  if (auto no = forbidden(request.pass, access::Right::change, "/" + name)) {
    responder.respond(std::move(*no));
    return;
  }
  const std::uint64_t kept = keep(std::move(responder), [] { return http::Response{204, {}, ""}; });
  if (resumes) {
    submit_(core::Suspend{lane_.now(), 0, name});
  }
  submit_(core::Retry{lane_.now(), kept, name});
}

void Api::listen(const http::Request& request, http::Responder responder) {
  if (!request.headers.get("accept").contains("text/event-stream")) {
    responder.respond(refusal(406, "the event stream needs Accept: text/event-stream"));
    return;
  }
  events_.listen(request, std::move(responder), core_.plans());
}

void Api::metrics(const http::Request& request, http::Responder responder) {
  struct Counted {
    http::Request request;
    http::Responder responder;
    Gauges gauges;
    std::string last = {};                // app
    std::optional<AppMetrics> apps = {};  // for Prometheus
  };
  const auto counted = std::make_shared<Counted>(
      Counted{without_body(request),
              std::move(responder),
              {{"marathon.apps.active.gauge", 0},
               {"marathon.deployments.active.gauge", core_.plans().size()},
               {"marathon.instances.staged.gauge", 0},
               {"marathon.instances.running.gauge", 0},
               {"marathon.instances.unhealthy.gauge", 0}}});
  if (request.path.ends_with("prometheus") || http::accepts_prometheus(request)) {
    counted->apps.emplace();
  }
  turns_.run([this, counted] {
    lane_.working_on("metrics");
    const auto next = core_.apps().upper_bound(counted->last);
    if (next == core_.apps().end()) {
      counted->responder.respond(
          counted->apps
              ? prometheus_metrics(counted->request, counted->gauges, counted->apps->text())
              : json_metrics(counted->request, counted->gauges));
      return false;
    }
    if (counted->apps) {
      counted->apps->add(next->second);
    }
    counted->last = next->first;
    std::uint64_t staged = 0;
    std::uint64_t running = 0;
    std::uint64_t unhealthy = 0;
    for (const auto& [index, instance] : next->second.instances) {
      staged += instance.phase == core::Phase::launching ? 1 : 0;
      running += instance.phase == core::Phase::running ? 1 : 0;
      unhealthy += instance.healthy == false ? 1 : 0;
    }
    counted->gauges["marathon.apps.active.gauge"] += core::is_shown(next->second) ? 1 : 0;
    counted->gauges["marathon.instances.staged.gauge"] += staged;
    counted->gauges["marathon.instances.running.gauge"] += running;
    counted->gauges["marathon.instances.unhealthy.gauge"] += unhealthy;
    return true;
  });
}

http::Response Api::prometheus_metrics(const http::Request& request, const Gauges& gauges,
                                       const std::string& of_apps) const {
  const LeaderStatus status = leader_status_();
  http::MetricsWriter out;
  out.gauge("synod_scheduler_leader", "1 if this app scheduler is the leader.").add(status.leads);
  out.gauge("synod_scheduler_subscribed", "1 if this app scheduler is connected to a master.")
      .add(status.subscribed);
  for (const auto& [name, value] : gauges) {
    out.gauge(name, "As in Marathon.").add(value);
  }
  out.add_steps(measured_steps(lane_, request));
  if (status.leads && other_metrics_) {
    other_metrics_(out);
  }
  return http::metrics_response(out.take() + of_apps);
}

http::Response Api::json_metrics(const http::Request& request, const Gauges& gauges) const {
  Json told = Json::object();
  for (const auto& [name, value] : gauges) {
    told.append_member(name, Json::object({{"value", value}}));
  }
  const auto add_step = [&told](const char* name, Duration took, const std::string& what) {
    told.append_member(
        name, Json::object({{"value", static_cast<double>(took.micros()) / 1000}, {"what", what}}));
  };
  const ports::Steps steps = measured_steps(lane_, request);
  add_step("synod.longest_step.ms.gauge", steps.longest.took, steps.longest.what);
  add_step("synod.busiest_step.ms.gauge", steps.busiest.worked, steps.busiest.what);
  return answer(200, Json::object({{"version", "4.0.0"},
                                   {"gauges", told},
                                   {"counters", Json::object()},
                                   {"histograms", Json::object()},
                                   {"meters", Json::object()},
                                   {"timers", Json::object()}}));
}

void Api::give_leadership_up(const http::Request& request, http::Responder responder) {
  (void)request;
  responder.respond(answer(200, Json::object({{"message", "Leadership abdicated"}})));
  resign_();
}

}  // namespace synod::services
