// `synod promote`, `scale`, `restart`: start or resume a deployment.
#include "cli/apps/change.h"

#include <algorithm>
#include <cstdio>
#include <functional>

#include "cli/apps/explain.h"
#include "cli/apps/unreachable_tasks.h"
#include "cli/client/named.h"
#include "cli/client/waiting.h"
#include "platform/http/message.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

using Json = json::Value;

int promote_app(Session& session, const Target& target, const ChangeOptions& options,
                const std::string& name) {
  const auto app = find_app(session, target, name);
  if (!app) {
    return fail(options.command, app.error());
  }
  const std::string id((*app)["deployment"].as_string());
  if (id.empty()) {
    return fail(options.command,
                Error{ErrorCode::not_found, name + " has no deployment in progress"});
  }
  const auto rejection = [](const http::Response& response) {
    return Error{ErrorCode::refused, message_of(response)};
  };
  return submit_and_follow(session, target, options,
                           {{name},
                            "PUT",
                            "/v2/deployments/" + http::percent_encode(id),
                            Json::object({{"held", false}}),
                            rejection,
                            id});
}

using AppAction = int (*)(Session&, const Target&, const ChangeOptions&, const std::string&);

int act_on_apps(const ChangeOptions& options, std::vector<std::string> names, AppAction act) {
  Session session;
  const auto target = find_target_of(session, options.target, names);
  if (!target) {
    return fail(options.command, target.error());
  }
  for (const std::string& typed : names) {
    const auto apps = names_of_apps(session, *target, options.command, typed);
    if (!apps) {
      return fail(options.command, apps.error().error, apps.error().advice);
    }
    if (act == promote_app && apps->front() != plain_name(typed)) {
      return fail(
          options.command,
          Error{ErrorCode::invalid_argument, typed + " is a namespace: name one of its apps"},
          "synod ps " + typed);
    }
    for (const std::string& name : *apps) {
      if (const int exit = act(session, *target, options, name); exit != exit_success) {
        return exit;
      }
    }
  }
  return exit_success;
}

int main_with_apps(const std::string& command, const std::vector<std::string>& arguments,
                   AppAction act) {
  TargetOptions options;
  ChangeOptions change{command, {}, options};
  std::vector<std::string> names;
  Flags flags(command);
  add_target_flags(flags, &options);
  add_timeout_flag(flags, &change.limit);
  flags.rest("APP", &names,
             act == promote_app ? "one or more apps" : "one or more apps, or namespaces");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (names.empty()) {
    return fail(command, Error{ErrorCode::invalid_argument, "missing argument APP"}, "synod ps");
  }
  return act_on_apps(change, names, act);
}

}  // namespace

int submit_and_follow(Session& session, const Target& target, const ChangeOptions& options,
                      const Submission& submission) {
  http::Request request;
  request.method = submission.method;
  request.target = submission.path;
  if (!submission.body.is_null()) {
    request.headers.set("content-type", "application/json");
    request.body = json::to_string(submission.body);
  }
  const auto response = call_services(session, target, std::move(request));
  if (!response) {
    return fail(options.command, with_context(submission.apps.front(), response.error()));
  }
  if (response->status / 100 != 2) {
    return fail(options.command, submission.rejection(*response));
  }
  const std::string id = submission.deployment.empty()
                             ? std::string(response->headers.get("marathon-deployment-id"))
                             : submission.deployment;
  if (const auto exit =
          id.empty() ? std::nullopt : follow_deployment(session, target, options, id)) {
    return *exit;
  }
  return fail(options.command,
              Error{ErrorCode::internal,
                    "the change was accepted, but cannot be followed: its app was deleted"},
              "synod ps");
}

ErrorCode code_of_rejection(const http::Response& response) {
  return response.status / 100 == 4 ? ErrorCode::invalid_argument : ErrorCode::internal;
}

std::string forced_path(const std::string& app, const std::string& action) {
  return "/v2/apps/" + http::percent_encode(app) + action + "?force=true";
}

int promote_apps(const ChangeOptions& options, const std::vector<std::string>& names) {
  return act_on_apps(options, names, promote_app);
}

int change_app(Session& session, const Target& target, const ChangeOptions& options,
               const std::string& name, const Json& fields) {
  const auto rejection = [&](const http::Response& response) {
    return Error{code_of_rejection(response), name + ": " + message_of(response, fields)};
  };
  return submit_and_follow(session, target, options,
                           {{name}, "PUT", forced_path(name), fields, rejection});
}

int restart_app(Session& session, const Target& target, const ChangeOptions& options,
                const std::string& name) {
  const auto rejection = [&name](const http::Response& response) {
    return Error{ErrorCode::refused, name + ": " + message_of(response)};
  };
  return submit_and_follow(session, target, options,
                           {{name}, "POST", forced_path(name, "/restart"), Json(), rejection});
}

int roll_back_app(Session& session, const Target& target, const ChangeOptions& options,
                  const std::string& name, const std::string& version) {
  const auto rejection = [&name](const http::Response& response) {
    return Error{code_of_rejection(response), name + ": " + message_of(response)};
  };
  const std::string path = forced_path(name) + "&keepScaling=true";
  return submit_and_follow(session, target, options,
                           {{name}, "PUT", path, Json::object({{"version", version}}), rejection});
}

int scale_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  ChangeOptions change{"scale", {}, options};
  std::vector<std::string> words;
  Flags flags("scale");
  add_target_flags(flags, &options);
  add_timeout_flag(flags, &change.limit);
  flags.rest("APP", &words, "the app, then the number of instances");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  const bool number = words.size() == 2 && !words[1].empty() && words[1].size() <= 7 &&
                      words[1].find_first_not_of("0123456789") == std::string::npos;
  if (!number) {
    return fail("scale", Error{ErrorCode::invalid_argument, "expected a name and a number"},
                "synod scale web 5");
  }
  Session session;
  const auto target = find_target_of(session, options, words, 1);
  if (!target) {
    return fail("scale", target.error());
  }
  const auto app = name_of_app(session, *target, "scale", words[0]);
  if (!app) {
    return fail("scale", app.error().error, app.error().advice);
  }
  const std::int64_t count = std::stoll(words[1]);
  if (count != 0 && !autoscale_decision(session, *target, *app).is_null()) {
    stdio::println(stderr,
                   " warning: autoscaling will change this count again; set autoscale.min instead");
  }
  const int exit = change_app(session, *target, change, *app, Json::object({{"instances", count}}));
  if (exit == exit_success && count == 0) {
    warn_of_unreachable_tasks(session, *target, {*app});
  }
  return exit;
}

int promote_main(const std::vector<std::string>& arguments) {
  return main_with_apps("promote", arguments, promote_app);
}

int restart_main(const std::vector<std::string>& arguments) {
  return main_with_apps("restart", arguments, restart_app);
}

}  // namespace synod::cli
