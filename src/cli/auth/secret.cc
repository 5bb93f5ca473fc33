// `synod secret`: passwords, keys and the like, which apps and jobs are given when they start.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <set>

#include "cli/auth/rekey.h"
#include "cli/auth/secret_value.h"
#include "cli/client/json_summary.h"
#include "cli/client/secret_users.h"
#include "platform/access/rights.h"
#include "platform/http/message.h"
#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr char secrets_path[] = "/synod/v1/secrets";
struct SecretFlags {
  TargetOptions target;
  std::string key;
  bool restart = false;
  bool exact = false;
  bool force = false;
  std::vector<std::string> words;
};

Status restart_app(Session& session, const Target& target, const std::string& app) {
  http::Request request;
  request.method = "POST";
  request.target = "/v2/apps" + app + "/restart?force=true";
  SYNOD_TRY_ASSIGN(const http::Response answer, call_services(session, target, request));
  return answer.status / 100 == 2 ? Status()
                                  : Status(Error{ErrorCode::internal, message_of(answer)});
}

std::string names_of(const std::set<std::string>& names) {
  return fmt::format("{}", fmt::join(names, ", "));
}

// What was piped in. Most editors and `echo` end a line of text that is meant to have no end.
Result<std::string> value_from_input(bool exact) {
  if (::isatty(STDIN_FILENO) != 0) {
    return Error{ErrorCode::invalid_argument,
                 "the value is read from standard input, to keep it out of the shell history"};
  }
  constexpr std::size_t line_ending_size = 2;
  SYNOD_TRY_ASSIGN(std::string value, read_content("-", limits::secret_size, line_ending_size));
  const std::size_t size = exact ? value.size() : without_line_ending(value).size();
  if (!exact && size == value.size() && !value.empty() && value.find('\n') == size - 1) {
    stdio::println(stderr, " the value is not UTF-8 text, so its final newline byte is kept");
  }
  value.resize(size);
  return value.empty() && !exact
             ? Result<std::string>(
                   Error{ErrorCode::invalid_argument,
                         "standard input was empty; pass --exact for an empty secret"})
             : Result<std::string>(std::move(value));
}

// In the place of a change that is under way: it may wait for a value that was wrong.
int restart_users(Session& session, const Target& target, const std::set<std::string>& apps) {
  int code = exit_success;
  for (const std::string& app : apps) {
    const Status done = restart_app(session, target, app);
    if (done) {
      stdio::println(" {}: rolling restart started", app);
    } else {
      code = fail("secret", with_context(app, done.error()));
    }
  }
  return code;
}

// Tells who follows, or starts them anew.
int tell_users(Session& session, const Target& target, const SecretFlags& flags,
               const std::string& place) {
  const auto users = find_secret_users(session, target);
  const std::set<std::string> apps =
      users && users->apps.contains(place) ? users->apps.at(place) : std::set<std::string>();
  if (flags.restart) {
    return users ? restart_users(session, target, apps) : fail("secret", users.error());
  }
  if (!apps.empty() && flags.target.output != "json") {
    stdio::println(
        "{}",
        as_typed(
            " secret files of " + names_of(apps) +
            " are updated within a minute, environment variables on restart: synod restart APP"));
  }
  return exit_success;
}

int set_secret(Session& session, const Target& target, const SecretFlags& flags) {
  const std::string place = access::place_of_app(flags.words[1]);
  const auto value = value_from_input(flags.exact);
  if (!value) {
    return fail("secret", value.error(), "synod secret set " + place + " <FILE");
  }
  http::Request request;
  request.method = "PUT";
  request.target = secrets_path + place;
  request.headers.set("Content-Type", "application/octet-stream");
  request.body = *value;
  const auto answer = call_master(session, target, request);
  if (!answer || answer->status != 200) {
    return fail("secret",
                answer ? Error{ErrorCode::internal, sentence_of(*answer)} : answer.error());
  }
  if (flags.target.output == "json") {
    print_json(Json::object({{"secret", place}, {"size", value->size()}}));
  } else {
    stdio::println(" {} is set, {} bytes", place, value->size());
  }
  return tell_users(session, target, flags, place);
}

// 0: unknown.
int go_back(Session& session, const Target& target, const SecretFlags& flags) {
  const std::string place = access::place_of_app(flags.words[1]);
  const auto answer = ask_rights(session, target, "POST", secrets_path + place, Json::object());
  if (!answer) {
    return fail("secret", answer.error());
  }
  if (flags.target.output == "json") {
    print_json(Json::object({{"secret", place}}));
  } else {
    stdio::println(" {} is rolled back to its previous value", place);
  }
  return tell_users(session, target, flags, place);
}

int list_secrets(Session& session, const Target& target, const SecretFlags& flags) {
  const auto answer = ask_rights(session, target, "GET", secrets_path);
  if (!answer) {
    return fail("secret", answer.error());
  }
  const auto users = find_secret_users(session, target);  // without a scheduler nobody uses any
  Json all = Json::array();
  std::vector<std::vector<std::string>> rows = {
      {"secret", "version", "bytes", "set", "by", "used by"}};
  for (const Json& secret : (*answer)["secrets"].items()) {
    const std::string place(secret["secret"].as_string());
    const std::set<std::string> used_by = users ? users->of(place) : std::set<std::string>();
    rows.push_back({place, std::to_string(secret["version"].as_int()),
                    std::to_string(secret["size"].as_int()), moment_in_words(secret["at"].as_int()),
                    std::string(secret["by"].as_string()), names_of(used_by)});
    Json one = secret;
    Json names = Json::array();
    for (const std::string& name : used_by) {
      names.push(name);
    }
    all.push(one.set("used_by", std::move(names)));
  }
  if (flags.target.output == "json") {
    print_json(Json::object({{"secrets", std::move(all)}}));
  } else {
    stdio::print("{}", table(rows));
  }
  return exit_success;
}

int remove_secret(Session& session, const Target& target, const SecretFlags& flags) {
  const std::string place = access::place_of_app(flags.words[1]);
  const auto users =
      flags.force ? Result<SecretUsers>(SecretUsers()) : find_secret_users(session, target);
  if (!users) {
    return fail("secret", users.error());
  }
  if (const std::set<std::string> names = users->of(place); !names.empty()) {
    return fail("secret",
                Error{ErrorCode::busy, names_of(names) + " cannot start without " + place},
                "synod secret remove " + place + " --force");
  }
  const auto answer = ask_rights(session, target, "DELETE", secrets_path + place);
  if (!answer) {
    return fail("secret", answer.error());
  }
  if (flags.target.output == "json") {
    print_json(Json::object());
  } else {
    stdio::println(" {} is removed", place);
  }
  return exit_success;
}

}  // namespace

int secret_main(const std::vector<std::string>& arguments) {
  SecretFlags given;
  Flags flags("secret");
  add_target_flags(flags, &given.target);
  flags.toggle("restart", &given.restart,
               "set, back: do a rolling restart of the apps that use it");
  flags.toggle("exact", &given.exact,
               "set: keep the trailing newline of a single line, and accept an empty value");
  flags.toggle("force", &given.force, "remove: even if apps or jobs use it");
  flags.text("key=FILE", &given.key, "rekey: the file that the masters' --secrets_key names");
  flags.rest("VERB", &given.words, "");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  const std::string& verb = given.words.front();
  for (const auto& [flag, of] :
       {std::pair{"restart", "set"}, {"exact", "set"}, {"force", "remove"}, {"key", "rekey"}}) {
    const bool fits = verb == of || (verb == "back" && std::string(flag) == "restart");
    if (flags.given().contains(flag) && !fits) {
      return fail("secret", Error{ErrorCode::invalid_argument,
                                  "--" + std::string(flag) + " applies only to " + of});
    }
  }
  if (given.words.front() == "rekey") {
    summarize_as(given.target.output);
  }
  Session session;
  const auto target = find_target(session, given.target);
  if (!target) {
    return fail("secret", target.error());
  }
  return verb == "set"      ? set_secret(session, *target, given)
         : verb == "back"   ? go_back(session, *target, given)
         : verb == "list"   ? list_secrets(session, *target, given)
         : verb == "remove" ? remove_secret(session, *target, given)
                            : rekey(session, *target, given.key);
}

}  // namespace synod::cli
