// `synod token`: by which programs and people show whose they are.

#include "platform/access/rights.h"
#include "platform/http/message.h"
#include "server/calls/rights_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/session/cluster_view.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr char tokens_path[] = "/synod/v1/tokens";
// "see /shop"
Result<Json> narrowed_to(const std::string& text) {
  const std::size_t space = text.find(' ');
  const std::string right = text.substr(0, space);
  const std::string place = space == std::string::npos ? "" : text.substr(space + 1);
  if (!access::right_of(right) || !place.starts_with('/')) {
    return Error{
        ErrorCode::invalid_argument,
        "--only must be a permission and a path, such as 'see /shop', not \"" + text + "\""};
  }
  return Json::object({{"right", right}, {"place", access::place_of_app(place)}});
}

int list_tokens(const Json& answer) {
  std::vector<std::vector<std::string>> rows = {
      {"id", "name", "until", "made", "by", "only", "parent"}};
  for (const Json& token : answer["tokens"].items()) {
    const Json* only = token.find("only");
    rows.push_back({std::string(token["id"].as_string()), std::string(token["name"].as_string()),
                    moment_in_words(token["until"].as_int()),
                    moment_in_words(token["made"].as_int()), std::string(token["by"].as_string()),
                    only == nullptr ? ""
                                    : std::string((*only)["right"].as_string()) + " " +
                                          std::string((*only)["place"].as_string()),
                    std::string(token["parent"].as_string())});
  }
  stdio::print("{}", table(rows));
  return exit_success;
}

int rotate_login_key(Session& session, const Target& target, bool at_once, bool as_json) {
  const auto answer =
      ask_rights(session, target, "POST", "/synod/v1/rights/key", Json::object({{"now", at_once}}));
  if (!answer) {
    return fail("token", answer.error());
  }
  if (as_json) {
    print_json(*answer);
  } else if (at_once) {
    stdio::println(
        " logins are signed with a new key. All have ended, and workload identities are invalid "
        "until agents replace them, within an hour");
  } else {
    stdio::println(" logins are signed with a new key; the old one is accepted until {}",
                   moment_in_words((*answer)["former_valid_until"].as_int()));
  }
  return exit_success;
}

Result<Json> ask_tokens(Session& session, const Target& target,
                        const std::vector<std::string>& words, Duration lasts, const Json& only) {
  if (words.front() == "list") {
    return ask_rights(session, target, "GET", tokens_path);
  }
  if (words.front() == "end") {
    return ask_rights(session, target, "DELETE",
                      std::string(tokens_path) + "/" + http::percent_encode(words[1]));
  }
  Json body = Json::object({{"name", words[1]}, {"for_ms", lasts.millis()}});
  if (!only.is_null()) {
    body.set("only", only);
  }
  return ask_rights(session, target, "POST", tokens_path, body);
}

}  // namespace

int token_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::string lasts = "90d";
  std::string only_text;
  std::vector<std::string> words;
  Flags flags("token");
  add_target_flags(flags, &options);
  flags.text("for=DURATION", &lasts, "new: how long the token is valid");
  flags.text("only", &only_text,
             "new: restrict the token to this permission and path, such as 'see /shop'");
  bool at_once = false;
  flags.toggle("now", &at_once, "rekey: reject the old key at once, because it has leaked");
  flags.rest("VERB", &words, "");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  const std::string& verb = words.front();
  const auto only = only_text.empty() ? Result<Json>(Json()) : narrowed_to(only_text);
  if (!only || (verb != "new" && (!only_text.empty() || flags.given().contains("for")))) {
    return fail("token",
                only ? Error{ErrorCode::invalid_argument, "--for and --only apply only to new"}
                     : only.error());
  }
  if (at_once && verb != "rekey") {
    return fail("token", Error{ErrorCode::invalid_argument, "--now applies only to rekey"});
  }
  const auto life = parse_duration(lasts);
  if (!life) {
    return fail("token", with_context("--for", life.error()));
  }
  Session session;
  const auto target = find_target(session, options);
  if (!target) {
    return fail("token", target.error());
  }
  if (verb == "rekey") {
    return rotate_login_key(session, *target, at_once, options.output == "json");
  }
  const auto answer = ask_tokens(session, *target, words, *life, *only);
  if (!answer) {
    return fail("token", answer.error());
  }
  if (options.output == "json") {
    print_json(answer->is_null() ? Json::object({}) : *answer);
  } else if (verb == "list") {
    return list_tokens(*answer);
  } else if (verb == "end") {
    stdio::println(" {} is revoked", words[1]);
  } else {
    const std::string parent((*answer)["parent"].as_string());
    tell_token(
        std::string((*answer)["token"].as_string()),
        "token for " + words[1] + ", valid until " + moment_in_words((*answer)["until"].as_int()) +
            ((*answer)["shortened"].as_bool() ? " (shortened to the life of its parent)" : "") +
            "; it is shown only once" +
            (parent.empty() ? "" : ", and is revoked with its parent, " + parent));
  }
  return exit_success;
}

}  // namespace synod::cli
