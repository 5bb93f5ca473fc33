// `synod apply`, `promote`, `scale`, `restart`: start or resume a deployment.
#include "cli/apps/change.h"

#include <algorithm>
#include <cstdio>
#include <functional>

#include "cli/apps/documents.h"
#include "cli/apps/ensembles.h"
#include "cli/apps/file_commands.h"
#include "cli/apps/validate.h"
#include "cli/client/named.h"
#include "cli/client/services_client.h"
#include "cli/client/session.h"
#include "cli/client/waiting.h"
#include "cli/config/commands.h"
#include "cli/config/flags.h"
#include "platform/http/message.h"

namespace synod::cli {
namespace {

using Json = json::Value;

std::int64_t newest_note_of(Session& session, const Target& target, const std::string& name) {
  const auto app = find_app(session, target, name);
  std::int64_t newest = 0;
  for (const Json& note : app.ok() ? (*app)["notes"].items() : Json::Array()) {
    newest = std::max(newest, note["sequence"].as_int());
  }
  return newest;
}

// A request that starts or resumes the deployment of some apps.
struct Submission {
  std::vector<std::string> apps;
  std::string method;
  std::string path;
  Json body;
  std::function<Error(const http::Response&)> rejection;
  std::string deployment = {};  // empty: the response names it
};

int submit_and_follow(Session& session, const Target& target, const ChangeOptions& options,
                      const Submission& submission) {
  std::vector<std::int64_t> before;
  before.reserve(submission.apps.size());
  for (const std::string& app : submission.apps) {
    before.push_back(newest_note_of(session, target, app));
  }
  http::Request request;
  request.method = submission.method;
  request.target = submission.path;
  if (!submission.body.is_null()) {
    request.headers.set("content-type", "application/json");
    request.body = json::to_string(submission.body);
  }
  const auto response = call_services(session, target, std::move(request));
  if (!response.ok()) {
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
  for (std::size_t i = 0; i < before.size(); ++i) {
    if (const int exit = follow_by_events(session, target, options, submission.apps[i], before[i]);
        exit != exit_success) {
      return exit;
    }
  }
  return exit_success;
}

ErrorCode code_of_rejection(const http::Response& response) {
  return response.status / 100 == 4 ? ErrorCode::invalid_argument : ErrorCode::internal;
}

// With force: what a user types supersedes a deployment in progress.
std::string forced_path(const std::string& app, const std::string& action = "") {
  return "/v2/apps/" + http::percent_encode(app) + action + "?force=true";
}

// Of several apps: those before the one at `at` are deployed, those after it were not sent.
void tell_how_far(const std::vector<Spec>& apps, std::size_t at) {
  std::string done;
  std::string untouched;
  for (std::size_t i = 0; i < apps.size(); ++i) {
    std::string& names = i < at ? done : untouched;
    if (i != at) {
      names += (names.empty() ? "" : ", ") + apps[i].name();
    }
  }
  if (!done.empty()) {
    std::printf(" done: %s\n", done.c_str());
  }
  if (!untouched.empty()) {
    std::printf(" not changed: %s\n", untouched.c_str());
  }
}

int apply_in_order(Session& session, const Target& target, const ChangeOptions& options,
                   const std::vector<Spec>& apps) {
  for (std::size_t i = 0; i < apps.size(); ++i) {
    const Spec& app = apps[i];
    const auto rejection = [&app](const http::Response& response) {
      return Error{code_of_rejection(response), rejection_of_app(response, app)};
    };
    const int exit = is_ensemble(app)
                         ? apply_ensemble(session, target, options, app)
                         : submit_and_follow(
                               session, target, options,
                               {{app.name()}, "PUT", forced_path(app.name()), app.json, rejection});
    if (exit != exit_success) {
      if (!options.as_json()) {
        tell_how_far(apps, i);
      }
      return exit;
    }
  }
  return exit_success;
}

int apply_atomically(Session& session, const Target& target, const ChangeOptions& options,
                     const std::vector<Spec>& apps) {
  const auto rejection = [&apps](const http::Response& response) {
    return Error{code_of_rejection(response), rejection_of_list(response, apps)};
  };
  Submission all{{}, "PUT", "/v2/apps?force=true", Json::array(), rejection};
  for (const Spec& app : apps) {
    if (is_ensemble(app)) {
      return fail("apply", Error{ErrorCode::invalid_argument,
                                 app.name() + " is an ensemble, which --atomic cannot include"});
    }
    all.apps.push_back(app.name());
    all.body.push(app.json);
  }
  return submit_and_follow(session, target, options, all);
}

// "20" or "20,50", into each app; what else its file says of a canary stays.
Status add_canary(const std::string& text, std::vector<Spec>* apps) {
  const auto weight = json::parse("[" + text + "]");
  if (!weight.ok()) {
    return Error{ErrorCode::invalid_argument,
                 "--canary is a percentage of the requests, or several: 20,50"};
  }
  for (Spec& spec : *apps) {
    if (Json& app = spec.json; !weight->items().empty()) {
      Json strategy = app["upgradeStrategy"].is_object() ? app["upgradeStrategy"] : Json::object();
      Json canary = strategy["canary"].is_object() ? strategy["canary"] : Json::object();
      strategy.set("canary", canary.set("weight", *weight));
      app.set("upgradeStrategy", strategy);
    }
  }
  return {};
}

int promote_app(Session& session, const Target& target, const ChangeOptions& options,
                const std::string& name) {
  const auto app = find_app(session, target, name);
  if (!app.ok()) {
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

int restart_app(Session& session, const Target& target, const ChangeOptions& options,
                const std::string& name) {
  const auto rejection = [&name](const http::Response& response) {
    return Error{ErrorCode::refused, name + ": " + message_of(response)};
  };
  return submit_and_follow(session, target, options,
                           {{name}, "POST", forced_path(name, "/restart"), Json(), rejection});
}

using AppAction = int (*)(Session&, const Target&, const ChangeOptions&, const std::string&);

int act_on_apps(const ChangeOptions& options, const std::vector<std::string>& names,
                AppAction act) {
  Session session;
  const auto target = find_target(session, options.target);
  if (!target.ok()) {
    return fail(options.command, target.error());
  }
  for (const std::string& typed : names) {
    const auto name = name_of_app(session, *target, options.command, typed);
    if (!name.ok()) {
      return fail(options.command, name.error().error, name.error().advice);
    }
    if (const int exit = act(session, *target, options, *name); exit != exit_success) {
      return exit;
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
  flags.rest("APP", &names, "one or more apps");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (names.empty()) {
    return fail(command, Error{ErrorCode::invalid_argument, "missing argument APP"}, "synod ps");
  }
  return act_on_apps(change, names, act);
}

}  // namespace

int change_app(Session& session, const Target& target, const ChangeOptions& options,
               const std::string& name, const Json& fields) {
  const auto rejection = [&](const http::Response& response) {
    return Error{code_of_rejection(response), name + ": " + message_of(response, fields)};
  };
  return submit_and_follow(session, target, options,
                           {{name}, "PUT", forced_path(name), fields, rejection});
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

int apply_files(const std::vector<std::string>& arguments, OtherFormat& other) {
  TargetOptions options;
  ChangeOptions change{"apply", {}, options};
  std::string canary;
  bool atomic = false;
  std::vector<std::string> promoted;
  std::vector<std::string> files;
  std::vector<std::string> named;  // by -f
  Flags flags("apply");
  add_target_flags(flags, &options);
  add_timeout_flag(flags, &change.limit);
  flags.list("file,-f=FILE", &named, "the same as FILE");
  flags.text("canary=PERCENT", &canary,
             "first send this percentage of the requests to the new version: 20, or 20,50");
  flags.toggle("atomic", &atomic,
               "submit all apps as one deployment: if one is invalid, none is changed");
  flags.list("go-on=APP", &promoted, "the same as `synod promote APP`");
  other.add_flags(flags);
  flags.rest("FILE", &files,
             "JSON or YAML with one or more apps, or a Compose file; - is standard input");
  flags.footer(
      "Without --atomic, apps are deployed one after another: dependencies first, then in the\n"
      "order of the file. The first failure stops the command.\n"
      "Exit code: 0 succeeded or paused, 1 failed or rolled back, 2 invalid, 4 timed out.");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  files.insert(files.end(), named.begin(), named.end());
  if (!promoted.empty() && files.empty()) {
    return act_on_apps(change, promoted, promote_app);
  }
  if (files.empty()) {
    return fail("apply", Error{ErrorCode::invalid_argument, "missing argument FILE"},
                "synod apply web.yaml");
  }
  if (const auto exit = other.run(files, flags, change)) {
    return *exit;
  }
  auto apps = read_apps(files);
  if (!apps.ok()) {
    return fail("apply", apps.error());
  }
  if (const Status right = add_canary(canary, &*apps); !right.ok()) {
    return fail("apply", right.error(), "synod apply web.yaml --canary 20");
  }
  Session session;
  const auto target = find_target(session, options);
  if (!target.ok()) {
    return fail("apply", target.error());
  }
  return atomic ? apply_atomically(session, *target, change, *apps)
                : apply_in_order(session, *target, change, *apps);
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
  const auto target = find_target(session, options);
  if (!target.ok()) {
    return fail("scale", target.error());
  }
  const auto app = name_of_app(session, *target, "scale", words[0]);
  if (!app.ok()) {
    return fail("scale", app.error().error, app.error().advice);
  }
  return change_app(session, *target, change, *app,
                    Json::object({{"instances", static_cast<std::int64_t>(std::stoll(words[1]))}}));
}

int promote_main(const std::vector<std::string>& arguments) {
  return main_with_apps("promote", arguments, promote_app);
}

int restart_main(const std::vector<std::string>& arguments) {
  return main_with_apps("restart", arguments, restart_app);
}

}  // namespace synod::cli
