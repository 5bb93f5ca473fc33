// `synod stop`, `synod start`: an app rests, with all that is known of it, and serves again.
#include <fmt/format.h>

#include "cli/apps/change.h"
#include "cli/apps/exited.h"
#include "cli/apps/unreachable_tasks.h"
#include "cli/client/named.h"
#include "cli/client/waiting.h"
#include "orchestration/services/view/instances.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/typed.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

using Json = json::Value;

Json instances_of(std::int64_t count) { return Json::object({{"instances", count}}); }

std::string count_in_words(std::int64_t count) {
  return std::to_string(count) + (count == 1 ? " instance" : " instances");
}

// In JSON it reads like a deployment.
void print_unchanged(const ChangeOptions& change, const std::string& name, const std::string& why) {
  const Json view =
      Json::object({{"state", "succeeded"}, {"app", name}, {"message", name + " " + why}});
  stdio::println("{}", change.as_json() ? json::to_string(view) : " " + name + " " + why);
}

int for_each_app(const std::vector<std::string>& arguments, const std::string& command,
                 int (*act)(Session&, const Target&, const ChangeOptions&, const std::string&,
                            const Json&)) {
  TargetOptions options;
  ChangeOptions change{command, {}, options};
  std::vector<std::string> names;
  Flags flags(command);
  add_target_flags(flags, &options);
  add_timeout_flag(flags, &change.limit);
  flags.rest("APP", &names, "one or more apps, or namespaces");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (names.empty()) {
    return fail(command, Error{ErrorCode::invalid_argument, "missing argument APP"}, "synod ps");
  }
  Session session;
  const auto target = find_target_of(session, options, names);
  if (!target) {
    return fail(command, target.error());
  }
  for (const std::string& typed : names) {
    const auto apps = names_of_apps(session, *target, command, typed);
    if (!apps) {
      return fail(command, apps.error().error, apps.error().advice);
    }
    int exit = exit_success;
    // One that fails, such as a global app, does not keep the others of its namespace as they are.
    for (const std::string& name : *apps) {
      const auto app = find_app(session, *target, name);
      const int own = app ? act(session, *target, change, name, *app) : fail(command, app.error());
      exit = own == exit_success ? exit : own;
      if (session.interrupted()) {
        break;
      }
    }
    if (exit != exit_success) {
      return exit;
    }
  }
  return exit_success;
}

int stop_app(Session& session, const Target& target, const ChangeOptions& change,
             const std::string& name, const Json& app) {
  const bool was_stopped = app["instances"].as_int() == 0 && count_of_tasks(app) == 0;
  if (const int exit =
          was_stopped ? exit_success : change_app(session, target, change, name, instances_of(0));
      exit != exit_success) {
    return exit;
  }
  if (const Status stopped = check_tasks_have_stopped(session, target, {name}); !stopped) {
    return fail("stop", stopped.error());
  }
  if (was_stopped) {
    print_unchanged(change, name, "is stopped already");
  } else if (!change.as_json()) {
    stdio::println(" {} is stopped; its versions and history are kept   start it: {}", name,
                   as_typed("synod start " + name));
  }
  return exit_success;
}

int start_app(Session& session, const Target& target, const ChangeOptions& change,
              const std::string& name, const Json& app) {
  if (const std::int64_t count = app["instances"].as_int(); count != 0) {
    if (!services::view::instances_down(app).empty()) {
      return start_exited(session, target, change, app);
    }
    print_unchanged(change, name,
                    fmt::format("is not stopped: {} desired, {} running", count_in_words(count),
                                app["running"].as_int()));
    return exit_success;
  }
  const std::int64_t count = services::view::instances_before(app);
  if (count == 0) {
    return fail("start",
                Error{ErrorCode::not_found, "it is not known how many instances " + name + " had"},
                "synod scale " + name + " 1");
  }
  return change_app(session, target, change, name, instances_of(count));
}

}  // namespace

int stop_main(const std::vector<std::string>& arguments) {
  return for_each_app(arguments, "stop", stop_app);
}

int start_main(const std::vector<std::string>& arguments) {
  return for_each_app(arguments, "start", start_app);
}

}  // namespace synod::cli
