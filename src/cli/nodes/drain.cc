// `synod drain`: an agent is emptied, or kept free of new tasks, so that its machine can be worked
// on; and taken back into service.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <set>

#include "cli/client/end_task.h"
#include "cli/client/waiting.h"
#include "cli/nodes/drain.h"
#include "cli/nodes/move_progress.h"
#include "cli/nodes/node_operation.h"
#include "orchestration/controllers/nodes/join_token.h"
#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

using Json = json::Value;

struct DrainOptions {
  TargetOptions target;
  std::vector<std::string> agents;
  std::string grace;
  std::string deadline;
  bool force = false;
  bool no_wait = false;
  bool keep = false;
  bool gone = false;
  bool off = false;
  bool now = false;
  bool detach = false;
  Duration limit;
};

Json call_of(const DrainOptions& options, std::string_view agent) {
  const Json id = Json::object({{"value", agent}});
  if (options.off) {
    return Json::object(
        {{"type", "REACTIVATE_AGENT"}, {"reactivate_agent", Json::object({{"agent_id", id}})}});
  }
  if (options.keep) {
    return Json::object(
        {{"type", "DEACTIVATE_AGENT"}, {"deactivate_agent", Json::object({{"agent_id", id}})}});
  }
  Json drain = Json::object({{"agent_id", id}, {"mark_gone", options.gone}});
  if (!options.grace.empty()) {
    constexpr std::int64_t nanos_in_second = 1'000'000'000;
    const std::int64_t nanos = parse_duration(options.grace)->nanos();
    drain.set("max_grace_period", Json::object({{"seconds", nanos / nanos_in_second},
                                                {"nanos", nanos % nanos_in_second}}));
  }
  return Json::object({{"type", "DRAIN_AGENT"}, {"drain_agent", drain}});
}

std::vector<std::string> tasks_on(const ClusterView& view, std::string_view agent) {
  std::vector<std::string> names;
  for (const Json& task : view.json["tasks"].items()) {
    if (task["agent_id"].as_string() == agent && is_live(task)) {
      names.emplace_back(task["name"].as_string());
    }
  }
  return names;
}

// "web.1, web.2 and 5 more"
std::string some_of(const std::vector<std::string>& names) {
  constexpr std::size_t named_max = 3;
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), named_max); ++i) {
    text += (i == 0 ? "" : ", ") + names[i];
  }
  return names.size() <= named_max ? text
                                   : fmt::format("{} and {} more", text, names.size() - named_max);
}

Status call_operator_api(Session& session, const Target& target, const Json& call) {
  http::Request request;
  request.method = "POST";
  request.target = "/api/v1";
  request.headers.set("content-type", "application/json");
  request.body = json::to_string(call);
  allow_repetition(session, &request);  // these calls set a state
  SYNOD_TRY_ASSIGN(const http::Response answer, call_master(session, target, std::move(request)));
  const ErrorCode code = answer.status == 404 ? ErrorCode::not_found : ErrorCode::refused;
  return answer.status / 100 == 2 ? Status() : Status(Error{code, sentence_of(answer)});
}

// The master drains only an agent that it reaches.
Status forget_unreachable(Session& session, const Target& target, const Json& id) {
  const Json agent = Json::object({{"agent_id", Json::object({{"value", id}})}});
  const Status marked = call_operator_api(
      session, target, Json::object({{"type", "MARK_AGENT_GONE"}, {"mark_agent_gone", agent}}));
  // The master may be removing it at this moment. follow() checks the outcome.
  return marked || marked.error().code == ErrorCode::not_found ? Status() : marked;
}

// Says how many tasks are left, until none is; with `is_gone`, until the agent is removed.
int follow(Session& session, const Target& target, const Json& agent, bool is_gone,
           Waiting& waiting) {
  const std::string name(agent["name"].as_string());
  std::size_t told = SIZE_MAX;
  std::vector<std::string> left;
  do {
    const auto view = read_cluster_view(session, target);
    if (!view) {
      waiting.tell(name, "no master", view.error().message);
      continue;
    }
    left = tasks_on(*view, agent["id"].as_string());
    const auto now = find_agent(*view, std::string(agent["id"].as_string()));
    const std::string state(now ? (*now)["state"].as_string() : "gone");
    if (state == "active") {
      return fail("drain",
                  Error{ErrorCode::refused, "somebody has returned " + name + " to service"});
    }
    if (is_gone && left.empty() && state != "gone") {
      const Status asked =
          state == "unreachable" ? forget_unreachable(session, target, agent["id"]) : Status();
      if (!asked) {
        return fail("drain", asked.error());
      }
      waiting.tell(name, "not removed", "the master has not removed it yet");
      continue;
    }
    if (state == "unreachable" && !is_gone) {
      return fail("drain",
                  Error{ErrorCode::refused,
                        name + " is unreachable, and may still run tasks. " +
                            as_typed("If it is lost for good: synod node remove " + name)});
    }
    if (state == "recovering") {
      waiting.tell(name, state, "the new master does not know its tasks yet");
      continue;
    }
    if (left.empty()) {
      stdio::println(" {} is drained   {}\n {}", name, span_in_words(waiting.elapsed().millis()),
                     is_gone ? "it is removed for good: its machine may be switched off"
                             : as_typed("return it to service: synod drain --off " + name).c_str());
      return exit_success;
    }
    if (left.size() != told) {
      told = left.size();
      waiting.moved();
      stdio::println(" {}: {} task{} left", name, told, told == 1 ? "" : "s");
      std::fflush(stdout);
    }
    waiting.tell(name, std::to_string(told),
                 some_of(left) + (told == 1 ? " has" : " have") +
                     " been told to stop and may use their whole grace period");
  } while (waiting.goes_on());
  stdio::println(
      "{} {}: {}; still running: {}. They are being stopped, and the agent is cordoned: {}",
      session.interrupted() ? "\n" : "", name, waiting.how_it_ended(), some_of(left),
      as_typed("synod status"));
  return waiting.exit_code();
}

// Without certificates a master hears operators of its own machine alone.
int not_drained(const Session& session, const ClusterView& view, const Error& error) {
  const std::string leader = view.master_leader();
  return fail("drain", error,
              error.code == ErrorCode::permission_denied && !session.tls().enabled()
                  ? "ssh " + leader.substr(0, leader.rfind(':')) + " synod drain ..."
                  : "");
}

// --- apps go first

Result<http::Response> post_leave(Session& session, const Target& target, const Json& body) {
  http::Request request;
  request.method = "POST";
  request.target = "/synod/v1/leave";
  request.headers.set("content-type", "application/json");
  request.body = json::to_string(body);
  return call_services(session, target, std::move(request));
}

// The apps there that have a minAvailable. nullopt: no app scheduler has answered.
std::optional<Json::Array> guarded_apps(Session& session, const Target& target, const Json& agent) {
  const auto answer = post_leave(session, target, Json::object({{"data_on", agent["id"]}}));
  if (!answer || answer->status / 100 == 5) {
    return std::nullopt;
  }
  return json::parse(answer->body).value_or({})["guarded"].items();
}

// False if no app's minAvailable is in the way.
bool tell_of_minimum(const Json::Array& guarded, const std::string& name, Waiting& waiting) {
  const auto app =
      std::ranges::find_if(guarded, [](const Json& one) { return one["blocked"].as_bool(); });
  if (app != guarded.end()) {
    waiting.tell(name, (*app)["app"].as_string(),
                 fmt::format("{}; {}", (*app)["why"].as_string(),
                             as_typed("to stop it anyway: synod drain --force " + name)));
  }
  return app != guarded.end();
}

}  // namespace

std::string address_of_agent(const Json& agent) {
  return std::string(
      agent[agent["last_address"].is_null() ? "address" : "last_address"].as_string());
}

Result<Json> find_agent(const ClusterView& view, const std::string& which) {
  std::vector<const Json*> found;
  std::vector<const Json*> there;
  for (const Json& agent : view.json["agents"].items()) {
    if (agent["id"].as_string() == which) {
      return agent;
    }
    for (const char* key : {"name", "hostname", "address"}) {
      if (agent[key].as_string() == which) {
        found.push_back(&agent);
        break;
      }
    }
    const auto at = ports::parse_host_port(address_of_agent(agent), 0);
    if (at && (at->host == which || to_string(*at) == which)) {
      there.push_back(&agent);
    }
  }
  found = found.empty() ? there : found;
  if (found.empty()) {
    std::string names;
    for (const Json& agent : view.json["agents"].items()) {
      names += (names.empty() ? "" : ", ") + std::string(agent["name"].as_string());
    }
    return Error{ErrorCode::not_found, "there is no agent \"" + which + "\"" +
                                           (names.empty() ? "" : "; there are: " + names)};
  }
  if (found.size() > 1) {
    std::string names;
    for (const Json* agent : found) {
      const std::string name((*agent)["name"].as_string());
      const std::string address = address_of_agent(*agent);
      names +=
          " " + (name != which                          ? name
                 : !address.empty() && address != which ? address
                                                        : std::string((*agent)["id"].as_string()));
    }
    return Error{ErrorCode::invalid_argument,
                 "several agents are at \"" + which + "\"; name one:" + names};
  }
  return *found.front();
}

namespace {

// A new master waits minutes for the agents of its registry; those that are up return in seconds.
bool stays_away(Session& session, const Target& target, const Json& agent) {
  Deadline deadline = session.deadline(Duration::seconds(10));
  for (Json seen = agent; seen["state"].as_string() == "recovering";) {
    if (deadline.has_passed()) {
      return true;
    }
    if (!session.wait(Duration::millis(200))) {
      break;
    }
    if (const auto view = read_cluster_view(session, target); view) {
      seen = find_agent(*view, std::string(agent["id"].as_string())).value_or(Json());
    }
  }
  return false;
}

Json drain_request(const DrainOptions& options, const Json& agent) {
  Json body =
      Json::object({{"agent_id", agent["id"]}, {"gone", options.gone}, {"now", options.now}});
  if (!options.grace.empty()) {
    body.set("grace_ms", parse_duration(options.grace)->millis());
  }
  if (!options.deadline.empty()) {
    body.set("deadline_ms", parse_duration(options.deadline)->millis());
  }
  return options.force ? body.set("force", true) : body;
}

// The master's own order stops everything, and knows no minAvailable.
bool needs_controller(Session& session, const Target& target, const ClusterView& view,
                      const DrainOptions& options, const Json& agent) {
  if (!options.now || options.force || !view.subscribed("synod-services")) {
    return !options.now;
  }
  const auto guarded = guarded_apps(session, target, agent);
  return !guarded || !guarded->empty();
}

// nullopt: the controller does not know the agent, which has not returned to a new master.
std::optional<int> drain_by_controller(Session& session, const Target& target,
                                       const ClusterView& view, const DrainOptions& options,
                                       const Json& agent, Waiting& waiting) {
  const Json body = drain_request(options, agent);
  const std::string name(agent["name"].as_string());
  if (!options.now && view.subscribed("synod-services")) {
    print_what_stays(session, target, agent);
  }
  const auto begun = ask_rights(session, target, "POST", nodes::drains_route, body);
  if (!begun) {
    const bool is_unknown = begun.error().code == ErrorCode::not_found;
    return is_unknown && options.deadline.empty()
               ? std::nullopt
               : std::optional(not_drained(session, view, begun.error()));
  }
  if (options.no_wait) {
    stdio::println("{}", as_typed(" " + name + " is being drained; to follow that: synod nodes"));
    return exit_success;
  }
  const std::string key(agent["id"].as_string());
  MoveProgress progress(session, target, agent);
  do {
    const Json state = read_node_controller(session, target);
    if (const Json& why = state["refused"][key]; !why.is_null()) {
      return fail("drain", Error{ErrorCode::refused, std::string(why.as_string())});
    }
    const auto& all = state["operations"].items();
    const auto own =
        std::ranges::find_if(all, [&](const Json& one) { return one["key"].as_string() == key; });
    const std::string_view step = own == all.end() ? "" : (*own)["step"].as_string();
    if (step == "move_apps") {
      std::set<std::string> apps;
      for (const Json& app : (*own)["apps"].items()) {
        apps.emplace(app.as_string().substr(1));
      }
      const bool have_moved = progress.tell(apps).empty();
      const auto guarded = options.force ? std::nullopt : guarded_apps(session, target, agent);
      const std::string note((*own)["note"].as_string());
      if (!(guarded && tell_of_minimum(*guarded, name, waiting)) && have_moved && !note.empty()) {
        waiting.tell(name, note, note);
      }
    } else if (step != "cordon" && !state.is_null()) {
      return follow(session, target, agent, options.gone, waiting);
    }
  } while (waiting.goes_on());
  stdio::println("{} {}: {}; the drain continues. {}", session.interrupted() ? "\n" : "", name,
                 waiting.how_it_ended(), as_typed("To cancel it: synod drain --off " + name));
  return waiting.exit_code();
}

// The master rejects the repetition of these calls, which follows a lost answer.
bool has_taken_effect(Session& session, const Target& target, const DrainOptions& options,
                      const Json& agent) {
  const auto view = read_cluster_view(session, target);
  if (!view || (!options.off && !options.gone)) {
    return false;
  }
  const auto now = find_agent(*view, std::string(agent["id"].as_string()));
  const std::string_view wanted = options.off ? "active" : "gone";
  return agent["state"].as_string() != wanted &&
         (now ? (*now)["state"].as_string() : "gone") == wanted;
}

int drain(Session& session, const Target& target, const DrainOptions& options,
          const std::string& which) {
  Waiting waiting(session, options.limit);
  const auto view = read_cluster_view(session, target);
  if (!view) {
    return fail("drain", view.error());
  }
  const auto agent = find_agent(*view, which);
  if (!agent) {
    return fail("drain", agent.error(), "synod status --output json");
  }
  const std::string_view id = (*agent)["id"].as_string();
  const bool is_graceful = !options.off && !options.keep && !options.now;
  const bool is_away =
      (is_graceful || options.gone) && !options.no_wait && stays_away(session, target, *agent);
  if (options.off) {
    const auto cancelled =
        ask_rights(session, target, "DELETE", fmt::format("{}/{}", nodes::drains_route, id));
    if (!cancelled && cancelled.error().code == ErrorCode::already_exists) {
      return fail("drain", cancelled.error());
    }
  } else if (!options.keep && needs_controller(session, target, *view, options, *agent)) {
    if (const auto code = drain_by_controller(session, target, *view, options, *agent, waiting)) {
      return *code;
    }
  }
  if (options.gone && is_away) {
    const Status forgotten = forget_unreachable(session, target, (*agent)["id"]);
    return forgotten ? follow(session, target, *agent, true, waiting)
                     : not_drained(session, *view, forgotten.error());
  }
  if (is_graceful) {
    return fail("drain", Error{ErrorCode::not_found, which + " is not registered with the master"},
                "synod nodes");
  }
  const Status called = call_operator_api(session, target, call_of(options, id));
  if (!called && !has_taken_effect(session, target, options, *agent)) {
    return not_drained(session, *view, called.error());
  }
  const std::string name((*agent)["name"].as_string());
  if (options.off || options.keep) {
    stdio::println(" {} {}", name,
                   options.off ? "accepts tasks again"
                               : "is cordoned: it gets no new tasks, and its tasks keep running");
    return exit_success;
  }
  return options.no_wait ? exit_success : follow(session, target, *agent, options.gone, waiting);
}

int drain_all(Session& session, const Target& target, const DrainOptions& options) {
  for (const std::string& agent : options.agents) {
    if (const int exit = drain(session, target, options, agent); exit != exit_success) {
      return exit;
    }
  }
  return exit_success;
}

// Progress goes to standard error; standard output gets the state that the agents have reached.
int drain_all_as_json(Session& session, const Target& target, const DrainOptions& options) {
  const int output = ::dup(STDOUT_FILENO);
  ::dup2(STDERR_FILENO, STDOUT_FILENO);
  const int exit = drain_all(session, target, options);
  std::fflush(stdout);
  ::dup2(output, STDOUT_FILENO);
  ::close(output);
  const auto view = read_cluster_view(session, target);
  Json rows = Json::array();
  for (const std::string& which : options.agents) {
    if (const auto agent = view ? find_agent(*view, which) : view.error(); agent) {
      const std::vector<std::string> tasks = tasks_on(*view, (*agent)["id"].as_string());
      rows.push(Json::object({{"id", (*agent)["id"]},
                              {"name", (*agent)["name"]},
                              {"state", (*agent)["state"]},
                              {"tasks", Json::Array(tasks.begin(), tasks.end())}}));
    }
  }
  stdio::println("{}", json::to_pretty_string(
                           Json::object({{"succeeded", exit == exit_success}, {"agents", rows}})));
  return exit;
}

}  // namespace

int drain_main(const std::vector<std::string>& arguments) {
  DrainOptions options;
  Flags flags("drain");
  add_target_flags(flags, &options.target);
  flags.text("grace=DURATION", &options.grace,
             "how long job runs get to finish, and then the longest that a task gets to stop");
  flags.text("deadline=DURATION", &options.deadline,
             "after this time, continue as with --now --force");
  flags.toggle("force", &options.force, "stop instances even below their app's minAvailable");
  flags.toggle("keep", &options.keep, "only cordon the agent: its tasks keep running");
  flags.toggle("gone", &options.gone, "remove the agent for good once it is drained");
  flags.toggle("off", &options.off, "uncordon the agent: it accepts tasks again");
  flags.toggle("now", &options.now,
               "stop app instances at once, without waiting for their replacements");
  add_timeout_flag(flags, &options.limit);
  flags.toggle("no-wait", &options.no_wait, "return once the drain has begun");
  flags.toggle("detach", &options.detach, "the same as --now --no-wait");
  flags.rest("AGENT", &options.agents, "its name, ID, host or address");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (options.agents.empty()) {
    return fail("drain", Error{ErrorCode::invalid_argument, "expected one agent"}, "synod status");
  }
  if (options.off + options.keep + (options.gone || !options.grace.empty()) > 1) {
    return fail("drain", Error{ErrorCode::invalid_argument,
                               "--off, --keep and --gone or --grace exclude one another"});
  }
  if ((options.off || options.keep) && (options.force || !options.deadline.empty())) {
    return fail("drain", Error{ErrorCode::invalid_argument,
                               "--force and --deadline cannot be combined with --off or --keep"});
  }
  for (const auto& [flag, text] :
       {std::pair("--grace", options.grace), {"--deadline", options.deadline}}) {
    if (const auto span = parse_duration(text); !text.empty() && !span) {
      return fail("drain", with_context(flag, span.error()));
    }
  }
  if (options.detach && !options.now && !options.off && !options.keep) {
    stdio::println(
        stderr,
        " warning: --detach stops apps before their replacements start, as --now --no-wait does. "
        "To move them first, use --no-wait instead");
  }
  options.now |= options.detach;
  options.no_wait |= options.detach;
  Session session;
  const auto target = find_target(session, options.target);
  if (!target) {
    return fail("drain", target.error());
  }
  return (options.target.output == "json" ? drain_all_as_json : drain_all)(session, *target,
                                                                           options);
}

}  // namespace synod::cli
