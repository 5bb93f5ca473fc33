// Which path of a master leads where, and the right that it needs.

#include "orchestration/master/api/api_server.h"
#include "orchestration/master/api/audit_actions.h"
#include "orchestration/mesos/certificates.h"
#include "orchestration/mesos/internal.h"
#include "orchestration/rights/audit_subjects.h"
#include "platform/access/cluster_key.h"
#include "platform/access/namespace_state.h"
#include "platform/http/members.h"
#include "platform/http/packed.h"

namespace synod::master {

namespace {

// The agent shows its whole audit log to the master, and that is for owners.
std::optional<http::Response> refuse_agents_audit(const http::Request& request) {
  const auto no = request.params.at("rest").ends_with("synod/v1/audit")
                      ? request.pass.judge(access::Right::own, "/")
                      : std::nullopt;
  return no ? std::optional(http::text_response(403, no->text)) : std::nullopt;
}

constexpr char images_in_use_path[] = "synod/v1/images-in-use";
constexpr char replicas_path[] = "synod/v1/replicas";

// Without TLS whoever reaches the app scheduler runs any task, so its machine may handle volumes
// and images.
bool is_scheduler_at_volumes(const http::Request& request,
                             const std::optional<ports::HostPort>& scheduler) {
  const std::string& path = request.params.at("rest");
  return scheduler && scheduler->host == request.peer.address.host && !request.by_tls &&
         !request.user && !http::caller_of(request).is_browser &&
         (path == "synod/v1/volumes" || path == images_in_use_path || path == "synod/v1/pulls" ||
          path == replicas_path || path == "synod/v1/content" ||
          path.starts_with("synod/v1/volumes/transfers"));
}

}  // namespace

// Without TLS operators are heard from this machine alone, frameworks and readers from everywhere.
access::Rules ApiServer::rules_of(const Options& options) {
  access::Rules rules;
  rules.by_certificate = options.tls.enabled();
  rules.strangers_may = access::Right::read;
  rules.names = {options.hostname};
  return rules;
}

http::Handler ApiServer::to(Work work) {
  return [this, work](const http::Request& request, http::Responder responder) {
    (this->*work)(request, std::move(responder));
  };
}

// Others send the caller there.
http::Handler ApiServer::to_leader(http::Handler work) {
  return [this, work = std::move(work)](http::Request request, http::Responder responder) {
    if (!turn_away(request, responder)) {
      work(std::move(request), std::move(responder));
    }
  };
}

// Whoever shows a token is a framework, and no machine of the cluster.
http::Handler ApiServer::from_machines(Work work) {
  return to_leader([this, work](const http::Request& request, http::Responder responder) {
    if (auto refused = http::refuse(rules_, request, access::Right::take_part)) {
      responder.respond(std::move(*refused));
    } else {
      (this->*work)(request, std::move(responder));
    }
  });
}

// Others ask it in the place of their page. The caller has the right here, as there.
http::Handler ApiServer::by_way_to_leader(http::Handler work) {
  return
      [this, work = to_leader(std::move(work))](http::Request request, http::Responder responder) {
        if (!pass_to_leader(request, responder)) {
          work(std::move(request), std::move(responder));
        }
      };
}

// Terminals wait at the leading master; a provider leads browsers back to any.
void ApiServer::add_log_ins() {
  using access::Right;
  using access::Where;
  router_.add("GET", "/synod/v1/login", {Right::see, Where::open},
              [this](const http::Request& request, http::Responder responder) {
                people_.come_and_go(request, std::move(responder));
              });
  router_.add("POST", "/synod/v1/terminals", {Right::see, Where::open},
              by_way_to_leader([this](const http::Request& request, http::Responder responder) {
                people_.serve_terminal(request, std::move(responder));
              }));
  router_.add("POST", "/synod/v1/terminals/{code}", {Right::see, Where::behind},
              by_way_to_leader([this](const http::Request& request, http::Responder responder) {
                people_.confirm(request, std::move(responder));
              }));
}

void ApiServer::add_routes() {
  using access::Need;
  using access::Right;
  using access::Where;
  const auto on = [this](const char* pattern, Need need, Work work) {
    router_.add("*", pattern, need, to(work));
  };
  on("/health", {Right::see, Where::open}, &ApiServer::tell_health);
  on("/version", {Right::see, Where::open}, &ApiServer::tell_version);
  on("/redirect", {Right::see, Where::open}, &ApiServer::redirect_to_leader);
  on("/metrics/snapshot", {Right::see, Where::root}, &ApiServer::tell_metrics);
  on("/metrics", {Right::see, Where::root}, &ApiServer::tell_metrics_as_text);
  on("/flags", {Right::read, Where::root}, &ApiServer::tell_flags);
  on("/synod/v1/me", {Right::see, Where::open}, &ApiServer::tell_rights);
  router_.add("GET", "/synod/v1/notices", {Right::see, Where::behind},
              to(&ApiServer::tell_notices));
  router_.add("GET", access::state_quotas_route, {Right::see, Where::behind},
              to(&ApiServer::tell_state_quotas));
  router_.add("GET", "/.well-known/jwks.json", {Right::see, Where::open},
              [this](const http::Request&, http::Responder responder) {
                const Bytes key = doors_.book() == nullptr ? Bytes() : doors_.book()->key;
                const ByteView former = access::former_key(key, lane_.wall().millis);
                responder.respond(http::json_response(200, access::identity_keys(key, former)));
              });
  for (const auto& asset : options_.assets) {
    router_.add("GET", asset.first, {Right::see, Where::open},
                [&page = asset.second, packed = http::packed(asset.second.bytes)](
                    const http::Request& request, http::Responder responder) {
                  const bool takes = http::takes_packed(request);
                  tell_asset(page, takes ? &packed : nullptr, std::move(responder));
                });
  }

  // What this master does in the caller's place looks like this machine's own doing.
  const auto both = [this](const std::string& pattern, Right reads, Where where, Work work) {
    router_.add("GET", pattern, {reads, where}, to(work));
    router_.add("OPTIONS", pattern, {reads, where}, to(work));
    router_.add("*", pattern, {Right::change, where}, to(work));
  };
  both("/synod/v1/quotas", Right::see, Where::behind, &ApiServer::pass_to_apps);
  both("/synod/v1/ensembles/{rest...}", Right::see, Where::behind, &ApiServer::pass_to_apps);
  router_.add("GET", "/synod/v1/volumes", {Right::read, Where::behind},
              to(&ApiServer::pass_to_apps));
  router_.add("POST", "/synod/v1/leave", {Right::change, Where::root},
              to(&ApiServer::pass_to_apps));
  both("/synod/v1/znodes", Right::read, Where::root, &ApiServer::pass_to_znodes);
  for (const char* apps :
       {"/v2", "/v1/jobs", "/v0/scheduled-jobs", "/synod/v1/services", "/synod/v1/plan",
        "/synod/v1/jobs", "/synod/v1/endpoints", "/synod/v1/calls", "/synod/v1/deployments",
        "/synod/v1/health", "/synod/v1/volume-operations", "/synod/v1/stored-volumes",
        "/synod/v1/applies", "/synod/v1/projects", "/synod/v1/content"}) {
    both(std::string(apps) + "/{rest...}", Right::see, Where::behind, &ApiServer::pass_to_apps);
  }
  add_leader_routes();
  add_log_ins();
  router_.otherwise(to_leader([](const http::Request& request, http::Responder responder) {
    responder.respond(http::text_response(404, "No such path: " + request.path));
  }));
}

// The longest registered prefix wins in Mesos: what lies below a call's path is that call.
void ApiServer::add_leader_routes() {
  using access::Need;
  using access::Right;
  using access::Where;
  const auto on = [this](const char* pattern, Need need, Work work) {
    router_.add("*", pattern, need, by_way_to_leader(to(work)));
  };
  router_.add("*", "/api/v1/scheduler/{rest...}", {Right::take_part, Where::behind},
              to_leader(to(&ApiServer::handle_scheduler)));
  router_.add("*", mesos::agent_path, {Right::take_part, Where::behind},
              from_machines(&ApiServer::handle_agent));
  router_.add("POST", mesos::agent_secrets_path, {Right::take_part, Where::behind},
              from_machines(&ApiServer::give_secret));
  router_.add("POST", mesos::agent_certificates_path, {Right::take_part, Where::behind},
              from_machines(&ApiServer::certify));
  on("/api/v1/{rest...}", {Right::see, Where::behind}, &ApiServer::handle_operator);
  on("/quota/{rest...}", {Right::see, Where::behind}, &ApiServer::handle_quota);
  on("/weights", {Right::see, Where::behind}, &ApiServer::handle_weights);
  on("/maintenance/{what}", {Right::see, Where::root}, &ApiServer::handle_maintenance);
  on("/machine/{what}", {Right::own, Where::root}, &ApiServer::handle_machines);
  on("/teardown", {Right::own, Where::root}, &ApiServer::handle_teardown);
  for (const char* form : {"/reserve", "/unreserve", "/create-volumes", "/destroy-volumes"}) {
    on(form, {Right::own, Where::root}, &ApiServer::handle_resources);
  }
  on("/synod/v1/kill", {Right::change, Where::behind}, &ApiServer::handle_kill);
  // The agent takes what comes this way for the master's own wish. While rights are open it is for
  // those who may enter anything: that is judged here, where they ask.
  router_.add(
      "*", std::string(agent_proxy_path) + "{agent}/{rest...}", {Right::see, Where::behind},
      [this, usual = by_way_to_leader(to(&ApiServer::ask_agent))](http::Request request,
                                                                  http::Responder responder) {
        auto refused = doors_.are_on() || is_scheduler_at_volumes(request, apps_leader_)
                           ? std::nullopt
                           : http::refuse(rules_, request, Right::enter);
        refused = refused ? refused : refuse_agents_audit(request);
        refused ? responder.respond(std::move(*refused))
                : usual(std::move(request), std::move(responder));
      },
      // What somebody types beside a task. All else is read whole, so that its right is known.
      [](const http::Request& head) {
        return head.headers.get("Content-Type").starts_with("application/recordio");
      });
  // Their queries name one task; one app, and one of its instances.
  for (const auto& [name, pass] :
       {std::pair("logs", &ApiServer::pass_to_output), {"runs", &ApiServer::pass_to_runs}}) {
    router_.add("GET", std::string(agent_proxy_path) + "{agent}/synod/v1/" + name,
                {Right::read, Where::behind}, by_way_to_leader(to(pass)));
  }
  on("/synod/v1/explain", {Right::see, Where::behind}, &ApiServer::handle_explain);
  router_.add("*", "/synod/v1/changes", {Right::see, Where::behind},
              [this, usual = by_way_to_leader(to(&ApiServer::follow_changes))](
                  http::Request request, http::Responder responder) {
                if (!tell_last_known(request, responder)) {
                  usual(std::move(request), std::move(responder));
                }
              });
  on("/synod/v1/task", {Right::see, Where::behind}, &ApiServer::tell_task);
  on("/synod/v1/history", {Right::see, Where::behind}, &ApiServer::tell_history);
  on("/synod/v1/cluster", {Right::see, Where::behind}, &ApiServer::tell_cluster);
  for (const char* document : {"/state", "/state-summary", "/slaves", "/frameworks", "/tasks",
                               "/roles", "/synod/v1/roles"}) {
    router_.add(
        "*", document, {Right::see, Where::behind},
        by_way_to_leader([this, document](http::Request request, http::Responder responder) {
          request.path = document;
          serve({std::move(request), std::move(responder)});
        }));
  }
}

// Where method and path do not say what a request does.
void ApiServer::describe_routes() {
  for (const char* path :
       {"/health", "/version", "/redirect", "/metrics/snapshot", "/metrics", "/flags", "/state",
        "/state-summary", "/slaves", "/frameworks", "/tasks", "/roles", "/synod/v1/me",
        "/synod/v1/roles", "/synod/v1/explain", "/synod/v1/changes", "/synod/v1/task",
        "/synod/v1/history", "/synod/v1/cluster"}) {
    router_.describe("*", path, http::read_only);
  }
  router_.describe("*", "/api/v1/{rest...}", operator_action);
  router_.describe(
      "*", std::string(agent_proxy_path) + "{agent}/{rest...}", [](const http::Request& request) {
        // It goes to each agent, after changes of apps that are in the audit log already.
        const std::string& path = request.params.at("rest");
        return path == images_in_use_path || (path == replicas_path && request.pass.who().owns_all)
                   ? http::read_only(request)
                   : relayed_action(request);
      });
  for (const char* path :
       {"/teardown", "/reserve", "/unreserve", "/create-volumes", "/destroy-volumes"}) {
    router_.describe("*", path, form_action);
  }
  router_.describe("*", "/synod/v1/kill", [](const http::Request& request) {
    http::Action action = http::by_method(request);
    const auto body = json::parse(request.body);
    action.subject = body ? (*body)["task_id"].as_string() : "";
    return action;
  });
  rights::describe_for_audit(router_, doors_);
}

}  // namespace synod::master
