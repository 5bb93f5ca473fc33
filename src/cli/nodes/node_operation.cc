#include "cli/nodes/node_operation.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "cli/nodes/drain.h"
#include "cli/nodes/join.h"
#include "coordination/coordinator/zookeeper/authentication.h"
#include "orchestration/controllers/nodes/join_token.h"
#include "platform/http/printable.h"
#include "server/calls/ensemble.h"
#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/secret_file.h"
#include "server/config/typed.h"
#include "server/processes/join_plan.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

std::string host_part(const json::Value& server) {
  return ports::parse_host_port(std::string(server["address"].as_string()), 0)
      .value_or(ports::HostPort{})
      .host;
}

// An agent as `synod drain` names it, or a machine's address. Of the agents that a reinstalled
// machine has had, the unreachable one is meant.
Result<json::Value> removal_of(const ClusterView& view, const std::string& which) {
  const auto agent = find_agent(view, which);
  if (agent) {
    return json::Value::object({{"agent_id", (*agent)["id"]}, {"host", host_part(*agent)}});
  }
  std::vector<json::Value> there;
  for (const json::Value& one : view.json["agents"].items()) {
    if (host_part(one) == which && one["state"].as_string() != "gone") {
      there.push_back(one["id"]);
    }
  }
  if (there.size() > 1 || agent.error().code != ErrorCode::not_found) {
    return Error{ErrorCode::invalid_argument, "several agents are at \"" + which +
                                                  "\"; name one by its ID: synod nodes -o json"};
  }
  json::Value body = json::Value::object({{"host", which}});
  if (!there.empty()) {
    body.set("agent_id", there.front());
  }
  return body;
}

// "super:PASSWORD", from `auth` or from this machine's files.
Result<std::string> super_login(const Target& target, const std::string& auth) {
  SYNOD_TRY_ASSIGN(const std::string given, super_of(auth));
  std::string super = given.empty() ? read_secret(NodePaths(target.directory).super) : given;
  if (super.empty()) {
    return Error{ErrorCode::permission_denied,
                 "this needs the coordinators' super user: pass --auth digest:super:PASSWORD"};
  }
  return super;
}

// Only the super user can let masters that were started by hand change the ensemble, once.
Status let_masters_reconfigure(Session& session, const Target& target, const ClusterView& view,
                               const std::string& host, const std::string& auth) {
  const bool is_listed = std::ranges::any_of(
      view.json["coordinators"].items(), [&](const auto& one) { return host_part(one) == host; });
  const bool has_master = std::ranges::any_of(
      view.json["masters"].items(), [&](const auto& one) { return host_part(one) == host; });
  if (host == "127.0.0.1" ||
      (!is_listed && !has_master && auth.empty() && !super_login(target, auth))) {
    return {};
  }
  if (target.zk.empty()) {
    return Error{ErrorCode::invalid_argument,
                 "this node has a coordinator: run the command on a node, or pass --zk"};
  }
  SYNOD_TRY_ASSIGN(const std::string super, super_login(target, auth));
  Ensemble ensemble(session, target.zk, "digest:" + super);
  SYNOD_TRY(ensemble.connect());
  Status allowed = ensemble.check_right();
  if (allowed) {
    allowed = ensemble.allow_changes_by(coordinator::digest_identity(registry_login(super)));
  }
  ensemble.leave();
  return allowed;
}

const char* step_in_words(std::string_view step) {
  return step == "move_apps"        ? "moving its apps"
         : step == "stop_tasks"     ? "stopping its remaining tasks"
         : step == "leave_ensemble" ? "taking it out of the control plane"
         : step == "stop_servers"   ? "stopping its servers"
                                    : "";
}

// False if the waiting has ended first.
Result<bool> follow_removal(Session& session, const Target& target, const json::Value& begun,
                            const std::string& name, Waiting& waiting) {
  const std::string key(begun["key"].as_string());
  std::string told;
  do {
    const json::Value state = read_node_controller(session, target);
    if (const json::Value& why = state["refused"][key]; !why.is_null()) {
      return Error{ErrorCode::refused, std::string(why.as_string())};
    }
    const auto& all = state["operations"].items();
    const auto own = std::ranges::find_if(
        all, [&key](const json::Value& one) { return one["key"].as_string() == key; });
    if (own == all.end() && !state.is_null()) {
      const auto view = read_cluster_view(session, target);
      const auto agent = view ? find_agent(*view, key) : view.error();
      if (agent && (*agent)["state"].as_string() != "gone") {
        return Error{ErrorCode::refused, "somebody has cancelled the removal of " + name};
      }
      return true;
    }
    if (own == all.end()) {
      continue;
    }
    const std::string step = step_in_words((*own)["step"].as_string());
    if (!step.empty() && std::exchange(told, step) != step) {
      stdio::println(" {}: {}", name, step);
      std::fflush(stdout);
      waiting.moved();
    }
    if (const std::string note((*own)["note"].as_string()); !note.empty()) {
      waiting.tell(name, note, note);
    }
  } while (waiting.goes_on());
  return false;
}

json::Value ask_about_data(Session& session, const Target& target, const json::Value& agent_id) {
  http::Request request;
  request.method = "POST";
  request.target = "/synod/v1/leave";
  request.headers.set("content-type", "application/json");
  request.body = json::to_string(json::Value::object({{"data_on", agent_id}}));
  const auto answer = call_services(session, target, std::move(request));
  return json::parse(answer ? answer->body : "").value_or({});
}

}  // namespace

json::Value read_node_controller(Session& session, const Target& target) {
  return ask_rights(session, target, "GET", nodes::nodes_route).value_or({});
}

void print_what_stays(Session& session, const Target& target, const json::Value& agent) {
  const json::Value told = ask_about_data(session, target, agent["id"]);
  for (const json::Value& one : told["staying"].items()) {
    stdio::println(" {} cannot move, because it {}: it is stopped last", one["app"].as_string(),
                   one["why"].as_string());
  }
  std::fflush(stdout);
}

int remove_node(Session& session, const Target& target, const RemovalFlags& flags,
                const std::string& which) {
  Waiting waiting(session, flags.limit);
  const auto view = read_cluster_view(session, target);
  auto body = view ? removal_of(*view, which) : view.error();
  if (!body) {
    return fail("nodes", body.error());
  }
  const bool is_managed = read_node_controller(session, target)["managed"].as_bool();
  const std::string host((*body)["host"].as_string());
  if (const Status allowed =
          is_managed ? Status() : let_masters_reconfigure(session, target, *view, host, flags.auth);
      !allowed) {
    return fail("nodes", allowed.error());
  }
  const json::Value agent = std::as_const(*body)["agent_id"];
  const json::Value data = agent.as_string().empty() || flags.lose_data
                               ? json::Value()
                               : ask_about_data(session, target, agent);
  body->set("remove", true).set("now", flags.now).set("lose_data", flags.lose_data);
  const auto begun = ask_rights(session, target, "POST", nodes::drains_route, *body);
  if (!begun) {
    return fail("nodes", with_context(which, begun.error()));
  }
  for (const json::Value& volume : data["volumes"].items()) {
    if (!volume["has_standby"].as_bool()) {
      stdio::println(stderr, " warning: the volume {} belongs to no app, and stays on that machine",
                     http::printable(volume["name"].as_string()));
    }
  }
  const auto ended = flags.detach ? false : follow_removal(session, target, *begun, which, waiting);
  if (!ended) {
    return fail("nodes", ended.error());
  }
  if (!*ended) {
    stdio::println("{}", as_typed(" " + which + " is being removed; to follow that: synod nodes"));
    return flags.detach ? exit_success : waiting.exit_code();
  }
  const bool is_revoked = !(*begun)["certificate"].as_string().empty();
  stdio::println(" {} is removed{}", which, is_revoked ? ", and its certificate is revoked" : "");
  if (!is_managed && !(*begun)["host"].as_string().empty()) {
    stdio::println(
        " if the machine still runs, stop its servers: systemctl disable --now synod.target "
        "synod-agent");
  }
  if (session.tls().enabled() && !is_revoked && !(*begun)["host"].as_string().empty()) {
    stdio::println("{}", as_typed(" its certificate stays valid until: synod tls revoke NAME"));
  }
  return exit_success;
}

}  // namespace synod::cli
