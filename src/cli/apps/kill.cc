// `synod kill`: an app is wanted no longer, or one task ends.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "cli/apps/unreachable_tasks.h"
#include "cli/client/end_task.h"
#include "cli/client/json_summary.h"
#include "cli/client/named.h"
#include "cli/client/routes_client.h"
#include "cli/client/waiting.h"
#include "platform/http/message.h"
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

// Its persistent volumes go with an app, and nobody can bring them back.
Result<bool> keeps_data(Session& session, const Target& target, const std::string& name) {
  http::Request request;
  request.target = "/v2/apps/" + http::percent_encode(name);
  SYNOD_TRY_ASSIGN(const http::Response answer, call_services(session, target, std::move(request)));
  if (answer.status != 200 && answer.status != 404) {
    return Error{ErrorCode::refused, name + ": " + message_of(answer)};  // it may have volumes
  }
  const auto told = json::parse(answer.body);
  const Json::Array volumes = told ? (*told)["app"]["container"]["volumes"].items() : Json::Array();
  return std::any_of(volumes.begin(), volumes.end(),
                     [](const Json& volume) { return volume.find("persistent") != nullptr; });
}

struct HowToEnd {
  Duration limit;
  bool wipes = false;
};

// Waits until nothing of it runs any more.
int end_app(Session& session, const Target& target, const std::string& name, const HowToEnd& how) {
  if (!how.wipes) {
    const auto keeps = keeps_data(session, target, name);
    if (!keeps) {
      return fail("kill", keeps.error());
    }
    if (*keeps) {
      return fail("kill",
                  Error{ErrorCode::permission_denied,
                        name + " has persistent volumes: their data would be deleted with it"},
                  "synod stop " + name + "   or, with its data: synod delete --wipe " + name);
    }
  }
  Waiting waiting(session, how.limit);
  http::Request request;
  request.method = "DELETE";
  request.target = "/v2/apps/" + http::percent_encode(name);
  const auto response = call_services(session, target, std::move(request));
  if (!response) {
    return fail("kill", response.error());
  }
  if (response->status / 100 != 2) {
    return fail("kill", Error{response->status == 404 ? ErrorCode::not_found : ErrorCode::refused,
                              name + ": " + message_of(*response)});
  }
  const std::string_view deletion = response->headers.get("marathon-deployment-id");
  std::size_t left = 0;
  do {
    const auto app = find_app(session, target, name);
    if (!app && app.error().code == ErrorCode::not_found) {
      stdio::println(" {} was deleted   {}", name, span_in_words(waiting.elapsed().millis()));
      return exit_success;
    }
    if (!app) {
      waiting.tell(name, "no scheduler", app.error().message);
      continue;
    }
    if (!(*app)["removed"].as_bool() && (*app)["deployment"].as_string() != deletion) {
      stdio::println(" {} was deleted, and has been created again since", name);
      return exit_success;
    }
    // Only reservations are left, on agents that do not offer them.
    if (count_of_tasks(*app) == 0 && waiting.elapsed() > Duration::seconds(5)) {
      stdio::println(
          " {} was deleted; its volumes on unavailable agents are deleted if these return "
          "within ten minutes",
          name);
      return exit_success;
    }
    left = (*app)["tasks"].items().size();
    const std::string count = std::to_string(left);
    waiting.tell(name, count,
                 count + (left == 1 ? " of its tasks has" : " of its tasks have") +
                     " been told to stop and still run" + (left == 1 ? "s" : ""));
  } while (waiting.goes_on());
  stdio::println("{} {}: {}; it is deleted, and its remaining tasks are stopping: {}",
                 session.interrupted() ? "\n" : "", name, waiting.how_it_ended(),
                 as_typed("synod ps"));
  return waiting.exit_code();
}

int kill_one_task(Session& session, const Target& target, const std::string& id) {
  const int exit = end_task(session, target, id);
  if (exit == exit_success) {
    warn_of_unreachable_tasks(session, target, {id});
  }
  return exit;
}

int end_named(Session& session, const Target& target, const std::string& typed,
              const HowToEnd& how) {
  const auto named = find_named(session, target, typed);
  const std::string name = plain_name(typed);
  // A task's ID begins with its namespace, so "sho" and "shop_" are prefixes of "shop_db.1.5f3a-1".
  const bool fits_by_chance = named && named->kind == Named::Kind::instance &&
                              named->name != name && name.size() < named->name.size();
  const bool is_unclear =
      fits_by_chance || (!named && named.error().code != ErrorCode::unreachable);
  if (is_unclear && !apps_in_namespace(session, target, typed).empty()) {
    return fail("kill",
                Error{named ? ErrorCode::invalid_argument : named.error().code,
                      name + " is a namespace: name the apps to delete"},
                "synod ps " + name);
  }
  if (fits_by_chance) {
    return fail("kill",
                Error{ErrorCode::not_found, "there is no app, job or task \"" + typed +
                                                "\"; did you mean " + named->app + "?"},
                "synod ps");
  }
  if (!named) {
    return fail("kill", named.error(), "synod ps");
  }
  if (named->kind == Named::Kind::task && named->is_by_prefix && typed_command("kill") != "kill") {
    // A plain word may as well be a mistyped app, or one that is deleted already.
    if (name.find_first_of("0123456789") == std::string::npos) {
      return fail("kill",
                  Error{ErrorCode::not_found, "there is no app, job or task \"" + typed + "\""},
                  "synod kill " + named->task_id);
    }
    stdio::println(stderr, " warning: {} is taken for the task {}; use `kill` for tasks", typed,
                   named->task_id);
  }
  if (named->kind == Named::Kind::job) {
    return fail("kill", Error{ErrorCode::invalid_argument, named->name + " is a job"},
                "synod job stop " + named->name + "   or, for good: synod job rm " + named->name);
  }
  if (named->kind == Named::Kind::app) {
    if (typed_command("kill") == "kill") {
      stdio::println(
          stderr,
          " warning: `kill APP` deletes the app, as `delete` does. To keep it, use `stop`, "
          "`restart` or `kill APP.N`");
    }
    const int exit = end_app(session, target, named->app, how);
    if (exit == exit_success) {
      warn_of_unreachable_tasks(session, target, {named->app});
    }
    return exit;
  }
  if (named->task_id.empty()) {
    return fail(
        "kill",
        Error{ErrorCode::not_found, named->name + " is not running: it is waiting to be started"},
        "synod explain " + named->app);
  }
  const int exit = kill_one_task(session, target, named->task_id);
  if (exit == exit_success && named->kind == Named::Kind::instance) {
    stdio::println(" {} starts a replacement; to stop all instances: {}", named->app,
                   as_typed("synod stop " + named->app));
  }
  return exit;
}

}  // namespace

int kill_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  HowToEnd how;
  std::vector<std::string> names;
  std::vector<std::string> tasks;
  Flags flags("kill");
  add_target_flags(flags, &options);
  add_timeout_flag(flags, &how.limit);
  flags.toggle("wipe", &how.wipes,
               "also delete an app that has persistent volumes, and their data");
  flags.list("task=ID", &tasks, "kill this task, of any framework, by its ID; may be repeated");
  flags.rest("NAME", &names,
             "an app, route:NAME or issuer:NAME to delete, or a task to kill, which its app then "
             "replaces");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (names.empty() && tasks.empty()) {
    return fail("kill", Error{ErrorCode::invalid_argument, "missing argument APP"}, "synod ps");
  }
  summarize_as(options.output);
  Session session;
  const auto target = find_target_of(session, options, names);
  if (!target) {
    return fail("kill", target.error());
  }
  for (const std::string& name : names) {
    if (const int exit = names_route(name) ? delete_route(session, *target, name)
                                           : end_named(session, *target, name, how);
        exit != exit_success) {
      return exit;
    }
  }
  for (const std::string& task : tasks) {
    if (const int exit = kill_one_task(session, *target, plain_name(task)); exit != exit_success) {
      return exit;
    }
  }
  return exit_success;
}

}  // namespace synod::cli
