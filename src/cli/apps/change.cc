// `synod apply`, `scale`, `restart`: a wanted app changes while it serves.
#include "cli/apps/change.h"

#include <algorithm>
#include <cstdio>

#include "cli/apps/documents.h"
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

Status send_app(Session& session, const Target& target, const std::string& name, const Json& app) {
  http::Request request;
  request.method = "PUT";
  // Whoever types it knows better than what is under way.
  request.target = "/v2/apps/" + http::percent_encode(name) + "?force=true";
  request.headers.set("content-type", "application/json");
  request.body = json::to_string(app);
  SYNOD_TRY_ASSIGN(const http::Response response,
                   call_services(session, target, std::move(request)));
  if (response.status / 100 == 2) {
    return {};
  }
  return Error{response.status / 100 == 4 ? ErrorCode::invalid_argument : ErrorCode::internal,
               message_of(response, app)};
}

// Of several apps: what became of those before the one at `at`, and what was not come to.
void tell_how_far(const std::vector<Json>& wanted, std::size_t at) {
  std::string done;
  std::string untouched;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    std::string& names = i < at ? done : untouched;
    if (i != at) {
      names += (names.empty() ? "" : ", ") + plain_name(std::string(wanted[i]["id"].as_string()));
    }
  }
  if (!done.empty()) {
    std::printf(" done: %s\n", done.c_str());
  }
  if (!untouched.empty()) {
    std::printf(" not changed: %s\n", untouched.c_str());
  }
}

}  // namespace

std::int64_t newest_note_of(Session& session, const Target& target, const std::string& name) {
  const auto app = find_app(session, target, name);
  std::int64_t newest = 0;
  for (const Json& note : app.ok() ? (*app)["notes"].items() : Json::Array()) {
    newest = std::max(newest, note["sequence"].as_int());
  }
  return newest;
}

int change_app(Session& session, const Target& target, const ChangeOptions& options,
               const std::string& name, const Json& fields) {
  const std::int64_t before = newest_note_of(session, target, name);
  if (const Status sent = send_app(session, target, name, fields); !sent.ok()) {
    return fail(options.command, with_context(name, sent.error()));
  }
  return follow_change(session, target, options, name, before);
}

namespace {

// "20" or "20,50", into each app; what else its file says of a canary stays.
Status add_canary(const std::string& text, std::vector<Json>* apps) {
  const auto weight = json::parse("[" + text + "]");
  if (!weight.ok()) {
    return Error{ErrorCode::invalid_argument,
                 "--canary is a share of the calls in percent, or several: 20,50"};
  }
  for (Json& app : *apps) {
    if (!weight->items().empty()) {
      Json strategy = app["upgradeStrategy"].is_object() ? app["upgradeStrategy"] : Json::object();
      Json canary = strategy["canary"].is_object() ? strategy["canary"] : Json::object();
      strategy.set("canary", canary.set("weight", *weight));
      app.set("upgradeStrategy", strategy);
    }
  }
  return {};
}

int let_go_on(const TargetOptions& options, const ChangeOptions& change,
              const std::vector<std::string>& names) {
  Session session;
  const auto target = find_target(session, options);
  if (!target.ok()) {
    return fail("apply", target.error());
  }
  for (const std::string& typed : names) {
    const auto name = name_of_app(session, *target, "apply", typed);
    const auto app = name.ok() ? find_app(session, *target, *name) : Result<Json>(Json());
    if (!name.ok()) {
      return fail("apply", name.error().error, name.error().advice);
    }
    const std::string deployment(app.ok() ? (*app)["deployment"].as_string() : "");
    if (deployment.empty()) {
      return fail("apply", Error{ErrorCode::not_found, "no change of " + *name + " is under way"});
    }
    const std::int64_t before = newest_note_of(session, *target, *name);
    http::Request request;
    request.method = "PUT";
    request.target = "/v2/deployments/" + http::percent_encode(deployment);
    request.headers.set("content-type", "application/json");
    request.body = R"({"held":false})";
    const auto answer = call_services(session, *target, std::move(request));
    if (!answer.ok() || answer->status / 100 != 2) {
      return fail("apply",
                  answer.ok() ? Error{ErrorCode::refused, message_of(*answer)} : answer.error());
    }
    if (const int exit = follow_change(session, *target, change, *name, before);
        exit != exit_success) {
      return exit;
    }
  }
  return exit_success;
}

}  // namespace

int apply_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  ChangeOptions change{"apply", {}};
  std::string canary;
  std::vector<std::string> go_on;
  std::vector<std::string> files;
  std::vector<std::string> named;  // by -f
  Flags flags("apply", "make apps what a file says, while they serve");
  add_target_flags(flags, &options);
  add_timeout_flag(flags, &change.limit);
  flags.list("file,-f", &named, "the same as FILE");
  flags.text("canary", &canary,
             "let a new version have this share of the calls first, in percent: 20, or 20,50");
  flags.list("go-on", &go_on,
             "let the change of this app go on, which waits for somebody to say so");
  flags.rest("FILE", &files,
             "JSON or YAML: an app, or several, with Marathon's fields; - is standard input");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  files.insert(files.end(), named.begin(), named.end());
  if (!go_on.empty() && files.empty()) {
    return let_go_on(options, change, go_on);
  }
  if (files.empty()) {
    return fail("apply", Error{ErrorCode::invalid_argument, "which file?"}, "synod apply web.json");
  }
  std::vector<Json> wanted;
  for (const std::string& file : files) {
    auto apps = read_apps(file);
    if (!apps.ok()) {
      return fail("apply", apps.error());
    }
    wanted.insert(wanted.end(), apps->begin(), apps->end());
  }
  if (const Status right = add_canary(canary, &wanted); !right.ok()) {
    return fail("apply", right.error(), "synod apply web.json --canary 20");
  }
  Session session;
  const auto target = find_target(session, options);
  if (!target.ok()) {
    return fail("apply", target.error());
  }
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    const std::string name = plain_name(std::string(wanted[i]["id"].as_string()));
    const int exit = change_app(session, *target, change, name, wanted[i]);
    if (exit != exit_success) {
      tell_how_far(wanted, i);
      return exit;
    }
  }
  return exit_success;
}

int scale_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  ChangeOptions change{"scale", {}};
  std::vector<std::string> words;
  Flags flags("scale", "so many instances of an app: synod scale web 5");
  add_target_flags(flags, &options);
  add_timeout_flag(flags, &change.limit);
  flags.rest("NAME", &words, "NAME N: the app, and how many");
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

namespace {

int restart_app(Session& session, const Target& target, const ChangeOptions& change,
                const std::string& typed) {
  const auto app = name_of_app(session, target, "restart", typed);
  if (!app.ok()) {
    return fail("restart", app.error().error, app.error().advice);
  }
  const std::int64_t before = newest_note_of(session, target, *app);
  http::Request request;
  request.method = "POST";
  request.target = "/v2/apps/" + http::percent_encode(*app) + "/restart?force=true";
  const auto response = call_services(session, target, std::move(request));
  if (!response.ok()) {
    return fail("restart", response.error());
  }
  if (response->status / 100 != 2) {
    return fail("restart", Error{ErrorCode::refused, *app + ": " + message_of(*response)});
  }
  return follow_change(session, target, change, *app, before);
}

}  // namespace

int restart_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  ChangeOptions change{"restart", {}};
  std::vector<std::string> names;
  Flags flags("restart", "replace all instances of an app, while it serves");
  add_target_flags(flags, &options);
  add_timeout_flag(flags, &change.limit);
  flags.rest("NAME", &names, "the app");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (names.empty()) {
    return fail("restart", Error{ErrorCode::invalid_argument, "which app?"}, "synod ps");
  }
  Session session;
  const auto target = find_target(session, options);
  if (!target.ok()) {
    return fail("restart", target.error());
  }
  for (const std::string& name : names) {
    if (const int exit = restart_app(session, *target, change, name); exit != exit_success) {
      return exit;
    }
  }
  return exit_success;
}

}  // namespace synod::cli
