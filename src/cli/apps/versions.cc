// `synod history`, `synod rollback`: what an app was, and back to it.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "cli/apps/change.h"
#include "cli/apps/job.h"
#include "cli/apps/redact.h"
#include "cli/apps/rollback_notice.h"
#include "cli/client/named.h"
#include "cli/client/waiting.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

using Json = json::Value;

// An app from a Compose file may have values of its .env in any of these.
bool holds_variables(const Json& app, std::string_view field) {
  const std::string_view top = field.substr(0, field.find_first_of(".["));
  return app["labels"].find("compose.project") != nullptr &&
         (top == "args" || top == "command" || top == "container" || top == "files" ||
          top == "healthChecks" || top == "labels");
}

// Passwords are kept in variables, and histories are shown to others.
Json without_values(const Json& whole) {
  Json app = Json::object();
  for (const auto& [name, value] : whole.members()) {
    app.append_member(name, holds_variables(whole, name)
                                ? Json::object({{"hidden", "synod history --env shows it"}})
                                : value);
  }
  Json env = Json::object();
  for (const auto& [name, value] : app["env"].members()) {
    env.append_member(name, Json::object({{"hidden", "synod history --env shows it"}}));
  }
  return app.find("env") == nullptr ? app : app.set("env", env);
}

std::string shortened(std::string text) {
  constexpr std::size_t most = 40;
  text = without_passwords(std::move(text));
  std::replace(text.begin(), text.end(), '\n', ' ');
  return text.size() <= most ? text : text.substr(0, most) + "...";
}

// "instances 2 -> 3, env.TOKEN is another"
std::string changes_in_words(const Json& version, const Json& app, bool with_values) {
  std::string text;
  for (const Json& change : version["changes"].items()) {
    const std::string field(change["field"].as_string());
    const std::string from(change["from"].as_string());
    const std::string to(change["to"].as_string());
    const bool hidden = !with_values && (field == "env" || field.starts_with("env.") ||
                                         holds_variables(app, field));
    text += (text.empty() ? "" : ", ") + field;
    if (from.empty() || to.empty()) {
      text += to.empty() ? " removed" : hidden ? " added" : " " + shortened(to);
    } else {
      text += hidden ? " changed" : " " + shortened(from) + " -> " + shortened(to);
    }
  }
  if (text.empty()) {  // the first file that is applied to an app may set what it has already
    text = version["kind"].as_string() == "scale" ? "no value changed" : "restart";
  }
  return version["first"].as_bool() ? "first recorded version" : text;
}

int print_whole_versions(Session& session, const Target& target, const std::string& name,
                         const Json& versions, bool with_values) {
  Json all = Json::array();
  for (const Json& version : versions.items()) {
    const auto app = read_app_version(session, target, name, version["version"].as_string());
    if (app) {  // else it was forgotten meanwhile
      // `apply` ignores versionInfo, so an item can be applied as it is.
      Json info = (*app)["versionInfo"].is_object() ? (*app)["versionInfo"] : Json::object();
      info.set("number", version["number"])
          .set("mark", version["mark"].as_string())
          .set("markReason", version["mark_reason"].as_string());
      all.push(Json(with_values ? *app : without_values(*app)).set("versionInfo", std::move(info)));
    }
  }
  stdio::println("{}", json::to_pretty_string(all));
  return exit_success;
}

// "stable", "failed (CanaryFailed)"; "-" while it is not known.
std::string mark_in_words(const Json& version) {
  const std::string mark(version["mark"].as_string());
  const std::string reason(version["mark_reason"].as_string());
  return mark.empty()                          ? "-"
         : mark == "failed" && !reason.empty() ? mark + " (" + reason + ")"
                                               : mark;
}

// By its time, or by the number that `apply` and `history` print. "": the scheduler's choice.
Result<std::string> version_of(const Json& app, const std::string& typed) {
  const auto& versions = app["versions"].items();
  const std::string name(app["name"].as_string());
  if (typed.empty() && versions.size() > 1 && versions[0]["by"].as_string() == "synod") {
    return Error{ErrorCode::invalid_argument,
                 fmt::format("{0} was already rolled back automatically, because version {1} "
                             "failed; give a version number to deploy one anyway",
                             name, versions[1]["number"].as_int())};
  }
  if (typed.empty()) {
    for (const Json& version : versions) {
      if (version["rollback_target"].as_bool()) {
        return std::string(version["version"].as_string());
      }
    }
    return Error{ErrorCode::not_found, name +
                                           " has no earlier stable version that differs; give a "
                                           "version number to deploy one anyway"};
  }
  std::string numbers;
  for (const Json& version : versions) {
    const std::string number = std::to_string(version["number"].as_int());
    if (typed == version["version"].as_string() || typed == number) {
      return std::string(version["version"].as_string());
    }
    if (!numbers.ends_with(" " + number)) {
      numbers += (numbers.empty() ? " " : ", ") + number;
    }
  }
  return Error{ErrorCode::not_found,
               name + " has no version \"" + typed + "\"; there are" + numbers};
}

void announce_rollback(Session& session, const Target& target, const Json& app,
                       const std::string& time) {
  const std::string name(app["name"].as_string());
  const auto& versions = app["versions"].items();
  const auto version = std::ranges::find_if(
      versions, [&time](const Json& one) { return one["version"].as_string() == time; });
  const auto current = read_app_version(session, target, name, versions[0]["version"].as_string());
  const auto then = read_app_version(session, target, name, time);
  if (current && then) {
    stdio::println(" {}: {}", name, rollback_notice(*current, *then, *version));
    std::fflush(stdout);
  }
}

}  // namespace

int history_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::vector<std::string> names;
  bool with_values = false;
  Flags flags("history");
  add_target_flags(flags, &options);
  flags.toggle("env", &with_values,
               "show the values of environment variables, which may be sensitive");
  flags.rest("NAME", &names, "the app or job");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (names.size() != 1) {
    return fail("history", Error{ErrorCode::invalid_argument, "missing argument APP"}, "synod ps");
  }
  Session session;
  session.display_as(options.output);
  const auto target = find_target_of(session, options, names);
  if (!target) {
    return fail("history", target.error());
  }
  const bool as_json = options.output == "json";
  const auto named = find_named(session, *target, names.front());
  if (named && named->kind == Named::Kind::job) {
    return show_job_history(session, *target, named->name, as_json);
  }
  if (!named || named->app.empty()) {
    return fail("history",
                named ? Error{ErrorCode::not_found, named->name + " does not belong to an app"}
                      : named.error(),
                "synod ps");
  }
  const auto app = find_app(session, *target, named->app);
  if (!app) {
    return fail("history", app.error());
  }
  const Json& versions = (*app)["versions"];
  if (as_json) {
    return print_whole_versions(session, *target, named->app, versions, with_values);
  }
  const Json newest = versions.items().empty()
                          ? Json()
                          : read_app_version(session, *target, named->app,
                                             versions.items()[0]["version"].as_string())
                                .value_or({});
  std::vector<std::vector<std::string>> rows = {
      {"VERSION", "NUMBER", "STATUS", "WHAT CHANGED", "BY"}};
  for (const Json& version : versions.items()) {
    rows.push_back({std::string(version["version"].as_string()),
                    std::to_string(version["number"].as_int()), mark_in_words(version),
                    changes_in_words(version, newest, with_values),
                    std::string(version["by"].as_string())});
  }
  stdio::print("{}", table(rows));
  return exit_success;
}

int rollback_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  ChangeOptions change{"rollback", {}, options};
  std::vector<std::string> words;
  Flags flags("rollback");
  add_target_flags(flags, &options);
  add_timeout_flag(flags, &change.limit);
  flags.rest("APP", &words, "the app, then optionally a number or a time from `synod history`");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (words.empty() || words.size() > 2) {
    return fail("rollback",
                Error{ErrorCode::invalid_argument, "expected an app, and optionally a version"},
                "synod history web");
  }
  Session session;
  const auto target = find_target_of(session, options, words, 1);
  if (!target) {
    return fail("rollback", target.error());
  }
  const auto name = name_of_app(session, *target, "rollback", words[0]);
  if (!name) {
    return fail("rollback", name.error().error, name.error().advice);
  }
  const auto app = find_app(session, *target, *name);
  if (!app) {
    return fail("rollback", app.error());
  }
  const auto version = version_of(*app, words.size() == 2 ? words[1] : "");
  if (!version) {
    return fail("rollback", version.error(), "synod history " + *name);
  }
  if (!change.as_json()) {
    announce_rollback(session, *target, *app, *version);
  }
  return roll_back_app(session, *target, change, *name, *version);
}

}  // namespace synod::cli
