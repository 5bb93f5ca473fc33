// `synod wait`: until an apply has ended, an app is deployed and healthy, a job's runs have ended,
// or any other object has no condition.
#include <fmt/format.h>
#include <algorithm>
#include <set>

#include "cli/apply/stored_apply.h"
#include "cli/client/job_client.h"
#include "cli/client/named.h"
#include "cli/client/waiting.h"
#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

using Json = json::Value;

struct Awaited {
  std::optional<bool> has_succeeded;  // nullopt: not yet known
  std::string state;
  std::string message = {};
  Json conditions = Json::array();
};

Awaited awaited_apply(const Json& apply) {
  const std::string state(apply["state"].as_string());
  if (apply["crash_loop"].as_bool()) {
    return {false, state, std::string(apply["message"].as_string())};
  }
  return {
      state == "running" || state == "paused" ? std::nullopt : std::optional(state == "succeeded"),
      state, std::string(apply["message"].as_string())};
}

// `runs`: those that were active at any look.
Awaited awaited_job(const Json& job, std::set<std::string>& runs) {
  for (const Json& active : job["runs"].items()) {
    runs.emplace(active["id"].as_string());
  }
  const Json& run = newest_run(job);
  if (run.is_null() || !job["runs"].items().empty()) {
    return {std::nullopt, "running", run.is_null() ? "it has not run yet" : "a run is active"};
  }
  for (const Json& failed : job["failed"].items()) {
    if (runs.contains(std::string(failed["id"].as_string()))) {
      return {false, "failed", std::string(failed["why"].as_string())};
    }
  }
  const bool has_succeeded = run["succeeded"].as_bool();
  return {has_succeeded, has_succeeded ? "succeeded" : "failed",
          std::string(run["why"].as_string())};
}

Result<Awaited> awaited_run(const Json& job, const std::string& id) {
  for (const std::string list : {"runs", "succeeded", "failed"}) {
    for (const Json& run : job[list].items()) {
      if (run["id"].as_string() == id) {
        return list == "runs"
                   ? Awaited{std::nullopt, "running", "the run is active"}
                   : Awaited{list == "succeeded", list, std::string(run["why"].as_string())};
      }
    }
  }
  return Error{ErrorCode::not_found, "the job has no run \"" + id + "\""};
}

std::vector<std::string> apps_below(Session& session, const Target& target,
                                    const std::string& name) {
  std::vector<std::string> members;
  const Json all = ask_services(session, target, "").value_or({});
  for (const Json& app : all["apps"].items()) {
    if (app["name"].as_string().starts_with(name + "/")) {
      members.emplace_back(app["name"].as_string());
    }
  }
  return members;
}

// The first that is more than information.
std::optional<Awaited> awaited_condition(const Json& object) {
  for (const Json& one : object["conditions"].items()) {
    if (one["severity"].as_string() != "info") {
      return Awaited{std::nullopt, std::string(one["code"].as_string()),
                     std::string(one["cause"].as_string()), object["conditions"]};
    }
  }
  return std::nullopt;
}

Awaited awaited_object(const Json& object) {
  constexpr std::string_view unfinished[] = {"Progressing", "Pending",  "Degraded", "Failing",
                                             "Missing",     "Ordering", "Running",  "running"};
  const std::string state(object["state"].as_string());
  const std::string summary(object["summary"].as_string());
  if (state == "Failed" || state == "failed") {
    return {false, state, summary, object["conditions"].items()};
  }
  const bool is_done = !state.empty() && !std::ranges::contains(unfinished, state);
  return awaited_condition(object).value_or(
      Awaited{is_done ? std::optional(true) : std::nullopt, state, summary});
}

// Its deployment must be over, and it is judged like any other object.
Awaited awaited_app(Session& session, const Target& target, const Json& app) {
  const Json& deployment = app["last_deployment"];
  const std::string_view rollout = deployment["state"].as_string();
  if (const Json* reverted = deployment.find("reverts")) {
    return {false, "rolled_back", std::string((*reverted)["message"].as_string())};
  }
  const Json listed =
      ask_rights(session, target, "GET",
                 "/synod/v1/objects/app?name=" + http::percent_encode(app["name"].as_string()))
          .value_or({});
  const Json::Array& objects = listed["objects"].items();
  const Json& object =
      objects.empty() ? app["status"] : objects.front();  // the master may not answer
  Awaited now = awaited_object(object);
  // Programs read these two as the app's status.
  now.state = object["state"].as_string();
  now.message =
      object["state"] == app["status"]["state"] ? app["status"]["message"].as_string() : "";
  if (now.has_succeeded == true && (rollout == "running" || rollout == "paused")) {
    now.has_succeeded.reset();
  } else if (rollout == "failed" && now.state != "Healthy" && now.state != "Stopped") {
    now.has_succeeded = false;
  }
  return now;
}

// As `synod get` lists it. "conditions:shop" stands for all that degrade that namespace.
Result<Awaited> look_at_object(Session& session, const Target& target, const std::string& kind,
                               const std::string& name) {
  SYNOD_TRY_ASSIGN(
      const Json listed,
      ask_rights(session, target, "GET", "/synod/v1/objects/" + http::percent_encode(kind)));
  const bool is_scope = kind.starts_with("condition");
  for (const Json& object : listed["objects"].items()) {
    const std::string path = plain_name(std::string(object["path"].as_string()));
    const auto condition = awaited_condition(object);
    if (is_scope && condition && object["conditions"].items().front()["degrades"].as_bool() &&
        (name.empty() || (path + "/").starts_with(name + "/"))) {
      return *condition;
    }
    if (!is_scope && plain_name(std::string(object["name"].as_string())) == name) {
      return awaited_object(object);
    }
  }
  return is_scope ? Result<Awaited>(Awaited{true, "Healthy"})
                  : Error{ErrorCode::not_found, fmt::format("there is no {} \"{}\"", kind, name)};
}

// An apply that has yet to reach the object comes first: its old version would look done.
Result<Awaited> look_at(Session& session, const Target& target, const std::string& name,
                        std::set<std::string>& runs) {
  if (names_apply(name)) {
    SYNOD_TRY_ASSIGN(const Json apply, call_applies(session, target, "GET",
                                                    "/" + http::percent_encode(name) + "?step=0"));
    return awaited_apply(apply);
  }
  if (const std::size_t colon = name.find(':'); colon != std::string::npos) {
    return look_at_object(session, target, name.substr(0, colon),
                          plain_name(name.substr(colon + 1)));
  }
  const auto pending =
      call_applies(session, target, "GET", "?pending=" + http::percent_encode("/" + name));
  if (!pending && pending.error().code != ErrorCode::not_found &&
      pending.error().code != ErrorCode::permission_denied) {
    return pending.error();
  }
  const auto app = find_app(session, target, name);
  if (pending && !(*pending)["applies"].items().empty()) {
    const Json& last = (*pending)["applies"].items().front();
    const std::int64_t ended_ms = last["ended_at_ms"].as_int();
    // Unless the app was deployed in another way after that apply had failed.
    if (ended_ms == 0 || !app || (*app)["last_deployment"]["started_at_ms"].as_int() <= ended_ms) {
      Awaited apply = awaited_apply(last);
      apply.message = "its apply has not reached it: " + apply.message;
      return apply;
    }
  }
  if (app || app.error().code != ErrorCode::not_found) {
    return app ? Result<Awaited>(awaited_app(session, target, *app)) : app.error();
  }
  const auto job = find_job(session, target, job_id_of(name));
  if (!job && job.error().code == ErrorCode::not_found) {
    if (const std::size_t slash = name.rfind('/'); slash != std::string::npos) {
      if (const auto owner = find_job(session, target, job_id_of(name.substr(0, slash))); owner) {
        return awaited_run(*owner, name.substr(slash + 1));
      }
    }
    return Error{ErrorCode::not_found, "there is no app or job \"" + name + "\""};
  }
  return job ? Result<Awaited>(awaited_job(*job, runs)) : job.error();
}

int wait_for_one(Session& session, const Target& target, Waiting& waiting, const std::string& name,
                 bool as_json) {
  Awaited last;
  std::set<std::string> runs;
  do {
    const auto now = look_at(session, target, name, runs);
    if (!now && (now.error().code == ErrorCode::not_found ||
                 now.error().code == ErrorCode::invalid_argument ||
                 now.error().code == ErrorCode::permission_denied)) {
      const std::vector<std::string> members = apps_below(session, target, name);
      for (const std::string& member : members) {
        if (const int exit = wait_for_one(session, target, waiting, member, as_json);
            exit != exit_success) {
          return exit;
        }
      }
      return members.empty()
                 ? fail("wait", now.error())
                 : wait_for_one(session, target, waiting, "conditions:" + name, as_json);
    }
    last = now ? *now : Awaited{std::nullopt, "unknown", now.error().message};
    if (!as_json && !last.has_succeeded) {
      waiting.tell(name, last.state, last.message);
    }
  } while (!last.has_succeeded && waiting.goes_on());
  stdio::println("{}", as_json ? json::to_string(Json::object({{"name", name},
                                                               {"state", last.state},
                                                               {"message", last.message},
                                                               {"conditions", last.conditions}}))
                               : fmt::format(" {}: {}{}{}", name, last.state,
                                             last.message.empty() ? "" : ": ", last.message));
  return !last.has_succeeded   ? waiting.exit_code()
         : *last.has_succeeded ? exit_success
                               : exit_failed;
}

}  // namespace

int wait_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  Duration limit;
  std::vector<std::string> names;
  Flags flags("wait");
  add_target_flags(flags, &options);
  add_timeout_flag(flags, &limit);
  flags.rest("NAME", &names,
             "an app, a namespace, a job, JOB/RUN, KIND:NAME as `get` lists it, or the ID that "
             "`apply --detach` printed");
  flags.footer("Exit code: 0 all succeeded, 1 one failed or was rolled back, 4 timed out.");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (names.empty()) {
    return fail("wait", Error{ErrorCode::invalid_argument, "missing argument NAME"},
                "synod wait web");
  }
  Session session;
  session.display_as(options.output);
  const auto target = find_target_of(session, options, names);
  if (!target) {
    return fail("wait", target.error());
  }
  Waiting waiting(session, limit);
  for (const std::string& typed : names) {
    if (const int exit =
            wait_for_one(session, *target, waiting, plain_name(typed), options.output == "json");
        exit != exit_success) {
      return exit;
    }
  }
  return exit_success;
}

}  // namespace synod::cli
