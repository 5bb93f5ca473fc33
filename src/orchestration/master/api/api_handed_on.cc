// What a master hands on: to agents, to the leading scheduler of apps, and from a master that does
// not lead to the one that does. So a page needs to reach the master that served it, and no other.

#include <algorithm>

#include "orchestration/master/api/api_server.h"
#include "orchestration/master/views/overview.h"
#include "orchestration/master/views/visible.h"
#include "orchestration/mesos/internal.h"
#include "platform/access/rights.h"
#include "platform/http/members.h"
#include "platform/json/writer.h"
#include "platform/ports/socket_path.h"

namespace synod::master {

namespace {

// On every request of our page. No page of another site can send it without asking first, and is
// refused then.
constexpr char console_header[] = "X-Synod-Console";
// From a master that does not lead: two that take each other for the leader must not play ball.
constexpr char via_header[] = "X-Synod-Via";
constexpr Duration apps_patience = Duration::seconds(60);

bool only_reads(const http::Request& request) {
  return request.method == "GET" || request.method == "HEAD" || request.method == "OPTIONS";
}

bool is_loopback_host(const ports::HostPort& at) {
  return at.host == "localhost" || ports::is_loopback({at.host, at.port});
}

bool is_from_here(const http::Request& request) {
  const ports::Address& from = request.peer.address;
  return ports::is_loopback(from) || ports::is_socket_path(from.host);
}

// While rights are open no master vouches for anybody, and each server may have credentials.
void show_own_proof(const http::Request& request, http::Relay::Upstream* way) {
  const std::string* shown = request.headers.find("Authorization");
  if (shown != nullptr && request.pass.is_to_all()) {
    way->headers.set("Authorization", *shown);
  }
}

// `name`: "The agent". A refused connection means that the request has surely had no effect.
http::Relay::Upstream upstream_at(const ports::HostPort& to, const std::string& name,
                                  int status_when_refused) {
  http::Relay::Upstream way;
  way.to = to;
  const std::string server = name + " at " + to_string(to);
  way.on_head = [server](http::Response& head) -> std::optional<http::Response> {
    if (head.status == 307) {  // it names another address, which the caller need not reach
      return http::text_response(503, server + " is no longer the leader");
    }
    // Files of tasks come this way too: none of them may act as a page of ours.
    head.headers.set("X-Content-Type-Options", "nosniff");
    head.headers.set("Content-Security-Policy", "sandbox");
    return std::nullopt;
  };
  way.on_failure = [server, status_when_refused](const Error& error, http::Responder responder) {
    responder.respond(
        http::text_response(error.code == ErrorCode::refused ? status_when_refused : 502,
                            server + " cannot be reached: " + error.message));
  };
  return way;
}

// A console reads all the time. A write gets a new connection, so that a refusal proves that it had
// no effect.
void keep_connection_of_read(const http::Request& request, http::Relay::Upstream* way,
                             std::function<bool()> is_gone) {
  if (only_reads(request)) {
    way->headers.set("Connection", "keep-alive");
    way->is_gone = std::move(is_gone);
  }
}

struct TaskOwner {
  core::FrameworkId framework;
  std::string place;
};

// "shop/web" of "shop_web.1.5f3a1c22-7"; "" if that is no id of an app's task.
std::string app_of_task_id(const std::string& id) {
  std::string name = id.substr(0, id.rfind('.'));
  const std::size_t dot = name.find_last_not_of("0123456789");
  if (id.starts_with("job.") || id.contains('/') || dot == std::string::npos || name[dot] != '.') {
    return "";
  }
  name.erase(dot);
  std::ranges::replace(name, '_', '/');
  return name;
}

// Sandboxes outlive a master's memory. The app scheduler's ids still tell whose they are.
std::optional<TaskOwner> owner_of_task(const core::View& view, const core::FrameworkId& framework,
                                       const core::TaskId& id) {
  const Places places(view);
  if (const core::TaskView* task = find_task(view, framework, id)) {
    return TaskOwner{task->framework, places.of(*task)};
  }
  const std::string app = app_of_task_id(id.value);
  for (const auto& one : view.frameworks) {
    if (!app.empty() && places.has_apps(one->id) && (framework.empty() || framework == one->id)) {
      return TaskOwner{one->id, access::place_of_app(app)};
    }
  }
  return std::nullopt;
}

}  // namespace

// Nor can one reach our socket.
bool ApiServer::from_console(const http::Request& request) {
  return request.headers.has(console_header) || ports::is_socket_path(request.peer.address.host);
}

// ---- agents

void ApiServer::pass_to_agent(const http::Request& request, http::Responder responder,
                              const std::optional<BesideTask>& beside) {
  // The target is plain, and the path led here: so its first part is known to the letter.
  const std::size_t at = request.target.find(agent_proxy_path) + sizeof(agent_proxy_path) - 1;
  const std::size_t end = std::min(request.target.find_first_of("/?", at), request.target.size());
  const core::AgentId agent{request.params.at("agent")};
  const AgentReport* report = reports_.find(agent);
  const Subscriber* subscriber = subscribers_.find(reports_.stream_of(agent));
  if (report == nullptr || subscriber == nullptr) {
    responder.respond(http::text_response(404, "No agent " + agent.value + " is registered"));
    return;
  }
  if (report->is_elsewhere && ports::is_loopback({report->ip, report->port})) {
    responder.respond(http::text_response(
        502, "The agent listens on " + report->ip + " only: start it with --ip=ADDRESS"));
    return;
  }
  auto way = upstream_at({report->ip, report->port}, "The agent", 502);
  way.target = request.target.substr(end);
  way.target.insert(0, way.target.starts_with('/') ? "" : "/");
  way.headers = {{mesos::master_stream_header, subscriber->id}};
  if (const std::string_view principal = request.pass.principal(); !principal.empty()) {
    way.headers.set(access::principal_header, http::percent_encode(principal));
  }
  if (beside) {
    way.headers.set(access::at_task_header, to_string(beside->at));
    way.why_over = beside->why_over;
  } else {
    way.headers.set("Connection", "keep-alive");  // controllers and Prometheus ask all the time
    way.is_gone = [this, agent] { return subscribers_.find(reports_.stream_of(agent)) == nullptr; };
  }
  relay_.forward(std::move(way), request, std::move(responder));
}

// The agent takes the question for the master's own: who may read the task's output is judged here.
void ApiServer::pass_to_output(const http::Request& request, http::Responder responder) {
  const access::Pass& pass = request.pass;
  // While rights are open what leads to an agent is for those who may enter.
  auto refused =
      pass.is_to_all() ? http::refuse(rules_, request, access::Right::enter) : std::nullopt;
  if (refused) {
    responder.respond(std::move(*refused));
    return;
  }
  if (pass.may_everywhere(access::Right::read)) {
    pass_to_agent(request, std::move(responder));
    return;
  }
  const auto asked_for = [&request](const char* name) {
    const auto it = request.query.find(name);
    return it == request.query.end() ? "" : it->second;
  };
  const core::TaskId id{asked_for("task")};
  const core::FrameworkId framework{asked_for("framework")};
  if (framework.empty() && request.query.contains("framework")) {
    responder.respond(http::text_response(400, "framework is not a valid id"));
    return;
  }
  auto to = std::make_shared<http::Responder>(std::move(responder));
  with_picture([this, id, framework, request, to] {
    const auto owner = owner_of_task(*picture_->view, framework, id);
    const auto no =
        owner ? request.pass.judge(access::Right::read, owner->place) : access::Refusal{true, ""};
    if (!no) {
      http::Request exact = request;
      if (framework.empty()) {  // the agent would take any task of that id
        exact.target += "&framework=" + http::percent_encode(owner->framework.value);
      }
      pass_to_agent(exact, std::move(*to));
    } else {
      to->respond(no->is_hidden ? http::text_response(404, "No task " + id.value + " is known")
                                : http::text_response(403, no->text));
    }
  });
}

// Which runs an agent still has: nobody else remembers them, so that their ids tell whose they are.
void ApiServer::pass_to_runs(const http::Request& request, http::Responder responder) {
  const auto asked = request.query.find("task");
  // "shop_web." or "shop_web.1."
  std::string name = asked == request.query.end() ? "" : asked->second;
  auto refused =
      request.pass.is_to_all() ? http::refuse(rules_, request, access::Right::enter) : std::nullopt;
  if (refused) {
    responder.respond(std::move(*refused));
    return;
  }
  if (!name.ends_with('.')) {
    responder.respond(http::text_response(400, "expected ?task=BEGINNING_OF_ITS_ID, with its dot"));
    return;
  }
  name.pop_back();
  if (const std::size_t digits = name.find_last_not_of("0123456789");
      digits != std::string::npos && digits + 1 < name.size() && name[digits] == '.') {
    name.resize(digits);
  }
  std::replace(name.begin(), name.end(), '_', '/');
  const auto no = request.pass.judge(access::Right::read, access::place_of_app(name));
  if (no) {
    responder.respond(no->is_hidden ? http::json_response(200, "[]")
                                    : http::text_response(403, no->text));
    return;
  }
  pass_to_agent(request, std::move(responder));
}

// ---- the scheduler of apps

std::optional<ApiServer::NotAsked> ApiServer::why_not_ask_apps() const {
  if (!apps_leader_) {
    return NotAsked{503, "No app scheduler is the leader at the moment"};
  }
  if (is_loopback_host(*apps_leader_) && !ports::is_loopback({identity_.ip, identity_.port})) {
    // Perhaps on another machine: what listens there on this one may be anything.
    return NotAsked{502, "The app scheduler listens on " + to_string(*apps_leader_) +
                             " only: start it with --ip=ADDRESS"};
  }
  return std::nullopt;
}

bool ApiServer::refuse_foreign_page(const http::Request& request, http::Responder& responder) {
  if (only_reads(request) || from_console(request)) {
    return false;
  }
  responder.respond(
      http::text_response(403, std::string("A write request through a master needs the header ") +
                                   console_header + ": 1, which pages of other sites cannot send"));
  return true;
}

// Each master has its coordinators, whoever leads.
void ApiServer::pass_to_znodes(const http::Request& request, http::Responder responder) {
  if (refuse_foreign_page(request, responder)) {
    return;
  }
  const auto& servers = options_.zk.servers;
  if (std::all_of(servers.begin(), servers.end(), is_loopback_host) && !is_from_here(request)) {
    responder.respond(http::text_response(
        403, "The coordinators listen on loopback only, so they serve only their own machine"));
    return;
  }
  znodes_.handle(request, std::move(responder));
}

void ApiServer::tell_state_quotas(const http::Request& request, http::Responder responder) {
  // `status` has just had a look; `quota` wants to see what was set a moment ago.
  const Duration age = request.query.contains("fresh") ? Duration() : Duration::seconds(2);
  const auto to = std::make_shared<http::Responder>(std::move(responder));
  coordinators_.look(age, scope_.wrap([this, to, pass = request.pass] {
    const auto sees = [&pass](const std::string& name) {
      return pass.may(access::Right::see, name);
    };
    to->respond(http::json_response(200, state_quotas_page(coordinators_.last(), sees)));
  }));
}

void ApiServer::pass_to_apps(const http::Request& request, http::Responder responder) {
  if (refuse_foreign_page(request, responder)) {
    return;
  }
  if (const auto why = why_not_ask_apps()) {
    responder.respond(http::text_response(why->status, why->text));
    return;
  }
  if (is_loopback_host(*apps_leader_) && !is_from_here(request)) {
    responder.respond(http::text_response(
        403, "The app scheduler listens on loopback only, so it serves only its own machine"));
    return;
  }
  auto way = upstream_at(*apps_leader_, "The app scheduler", 503);
  way.timeout = apps_patience;
  // Versions of apps say who made them; the scheduler sees this master in the caller's place.
  way.headers = {{"X-Synod-User", "the console at " + request.peer.address.host}};
  keep_connection_of_read(request, &way, [this, to = way.to] { return apps_leader_ != to; });
  show_own_proof(request, &way);
  http::sign(&way.headers, doors_.voucher(), request.pass.who());
  relay_.forward(std::move(way), request, std::move(responder));
}

// ---- the leading master

bool ApiServer::pass_to_leader(const http::Request& request, http::Responder& responder) {
  if (leader_status_.role != LeaderStatus::Role::following || !from_console(request) ||
      request.headers.has(via_header) || !leader_status_.leader ||
      address_of(*leader_status_.leader) == address_of(identity_)) {
    return false;
  }
  auto way = upstream_at({leader_status_.leader->hostname, leader_status_.leader->port},
                         "The leading master", 503);
  way.headers = {{console_header, "1"}, {via_header, "1"}};
  keep_connection_of_read(request, &way, [this, to = address_of(*leader_status_.leader)] {
    return !leader_status_.leader || address_of(*leader_status_.leader) != to;
  });
  show_own_proof(request, &way);
  http::sign(&way.headers, doors_.voucher(), request.pass.who());
  relay_.forward(std::move(way), request, std::move(responder));
  return true;
}

// ---- who may do what

// Rights that anybody could read, or change, protect nobody.
std::string ApiServer::why_no_rights() const {
  if (!options_.tls.enabled() && !ports::is_loopback({identity_.ip, identity_.port})) {
    return "This master uses plaintext connections to other machines: tokens could be intercepted. "
           "Give it certificates first (`synod tls init`)";
  }
  if (options_.zk.digest.empty()) {
    return "The cluster state has no credentials: anyone who reaches the coordination service "
           "could change permissions. Give all masters and schedulers --zk=zk://NAME:PASSWORD@...";
  }
  if (const std::string& flag = options_.guests.wanted_open; !flag.empty()) {
    return "This master was started with " + flag +
           ", and access control authenticates every caller. Start it without this flag; for "
           "anonymous read access use `synod acl grant anyone see /`";
  }
  return "";
}

void ApiServer::tell_rights(const http::Request& request, http::Responder responder) {
  const auto named = [known = names()](const std::string& address) {
    const auto it = known.find(address);
    return it == known.end() ? address : it->second;
  };
  const bool leads = leader_status_.role == LeaderStatus::Role::leading;
  const auto& leader = leader_status_.leader;
  std::optional<std::string> stranger;
  if (!request.pass.may_everywhere(access::Right::own)) {
    const auto refusal = request.pass.judge(access::Right::own, "/");
    stranger = refusal ? refusal->text : "";
  } else if (!doors_.are_on()) {
    stranger = access::judge(rules_, http::caller_of(request), access::Right::own);
  }
  std::string cluster_why;
  std::string apps_why;
  if (stranger) {
    cluster_why = apps_why = *stranger;
    if (doors_.are_on() && request.pass.may_somewhere(access::Right::change)) {
      apps_why.clear();  // each app has its own answer
    }
  } else if (!leads && !leader) {
    cluster_why = "no master is the leader at the moment";
  } else if (!leads && !ports::is_loopback({leader->ip, leader->port})) {
    cluster_why = "the leading master, " + named(address_of(*leader)) +
                  ", accepts changes from its own machine only: open its web console there";
  }
  if (const auto why = why_not_ask_apps(); apps_why.empty() && why) {
    apps_why = why->text;
  }
  json::Writer out;
  out.begin_object().key("master").begin_object();
  out.field("address", address_of(identity_)).field("name", named(address_of(identity_)));
  out.field("leads", leads).end_object().key("leader");
  if (leader) {
    out.begin_object()
        .field("address", address_of(*leader))
        .field("name", named(address_of(*leader)))
        .end_object();
  } else {
    out.null();
  }
  out.field("caller", request.peer.address.host).key("may").begin_object();
  out.field("change_apps", apps_why.empty())
      .field("change_cluster", cluster_why.empty())
      .field("read_output", cluster_why.empty() || (doors_.are_on() && request.pass.may_somewhere(
                                                                           access::Right::read)))
      .field("change_znodes", !stranger)
      .end_object();
  out.field("provider", doors_.are_on() && doors_.book()->provider.has_value());
  out.key("who");
  rights::Api::tell_who(request.pass, doors_.book().get(), lane_.wall().millis, out);
  const bool both = !apps_why.empty() && !cluster_why.empty() && apps_why != cluster_why;
  out.field("why_not", both ? cluster_why + "; " + apps_why
                            : cluster_why + (cluster_why.empty() ? apps_why : ""));
  out.end_object();
  responder.respond(http::json_response(200, out.take()));
}

}  // namespace synod::master
