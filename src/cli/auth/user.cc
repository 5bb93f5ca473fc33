// `synod user`: names of people and programs, with their groups.

#include "cli/client/typed_secret.h"
#include "platform/base/text/strings.h"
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

// "shop,ops" -> ["shop", "ops"]. "@shop", as grants name it, is the same group.
Json groups_of(const std::string& text) {
  Json groups = Json::array();
  for (const std::string_view group : text::fields(text, ",")) {
    groups.push(std::string(group.substr(group.front() == '@' ? 1 : 0)));
  }
  return groups;
}

std::string groups_in_words(const Json& groups) {
  std::string text;
  for (const Json& group : groups.items()) {
    text += (text.empty() ? "@" : ", @") + std::string(group.as_string());
  }
  return text;
}

Result<std::string> typed_password(Session& session, const std::string& prompt,
                                   std::string* unread) {
  SYNOD_TRY_ASSIGN(std::string password, typed_secret(session, prompt, unread));
  if (password.ends_with('\r')) {
    password.pop_back();
  }
  return password;
}

// What is wrong with a password the master says, so that there is one rule.
Status add_passwords(Session& session, const Target& target, const std::string& name, bool changes,
                     Json* body) {
  std::string unread;
  if (changes) {
    SYNOD_TRY_ASSIGN(const Json me, ask_rights(session, target, "GET", "/synod/v1/me"));
    if (me["who"]["name"].as_string() == name && me["who"]["needs_old_password"].as_bool()) {
      SYNOD_TRY_ASSIGN(const std::string old,
                       typed_password(session, "current password for " + name, &unread));
      body->set("old_password", old);
    }
  }
  SYNOD_TRY_ASSIGN(const std::string password,
                   typed_password(session, "new password for " + name, &unread));
  body->set("password", password);
  return {};
}

std::string outcome_of(const std::string& verb, const Json& groups, const std::string& subject) {
  if (verb != "add") {
    return verb == "password" ? "has a new password" : "is removed";
  }
  if (!subject.empty()) {
    return "is linked to the provider's account " + subject;
  }
  return groups.items().empty() ? "is in no group" : "is in " + groups_in_words(groups);
}

int list_users(Session& session, const Target& target, bool as_json) {
  const auto answer = ask_rights(session, target, "GET", "/synod/v1/rights");
  if (!answer) {
    return fail("user", answer.error());
  }
  if (as_json) {
    print_json((*answer)["names"]);
    return exit_success;
  }
  std::vector<std::vector<std::string>> rows;
  for (const Json& name : (*answer)["names"].items()) {
    rows.push_back({std::string(name["name"].as_string()), groups_in_words(name["groups"]),
                    std::string(name["subject"].as_string())});
  }
  stdio::print("{}", table(rows));
  return exit_success;
}

}  // namespace

int user_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::string groups;
  std::string subject;
  bool has_password = false;
  std::vector<std::string> words;
  Flags flags("user");
  add_target_flags(flags, &options);
  flags.text("groups=GROUP,...", &groups,
             "add: comma-separated groups; they replace the user's current ones");
  flags.toggle("password", &has_password,
               "add: set a password, from a prompt or the first line of standard input");
  flags.text("subject", &subject, "add: link the user to the OIDC account with this `sub`");
  flags.rest("VERB", &words, "");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if ((!groups.empty() || !subject.empty()) && words.front() != "add") {
    const std::string flag = groups.empty() ? "--subject" : "--groups";
    return fail("user", Error{ErrorCode::invalid_argument, flag + " applies only to add"},
                "synod user add NAME --groups shop,ops");
  }
  if (has_password && words.front() != "add") {
    return fail("user", Error{ErrorCode::invalid_argument, "--password applies only to add"},
                "synod user password NAME");
  }
  Session session;
  const auto target = find_target(session, options);
  if (!target) {
    return fail("user", target.error());
  }
  const bool as_json = options.output == "json";
  if (words.front() == "list") {
    return list_users(session, *target, as_json);
  }
  const bool adds = words.front() == "add";
  const bool sets = words.front() == "password";
  const Json list = groups_of(groups);
  Json body = adds ? Json::object({{"name", words[1]}, {"groups", list}}) : Json();
  if (!subject.empty()) {
    body.set("subject", subject);
  }
  if (const Status typed =
          has_password || sets ? add_passwords(session, *target, words[1], sets, &body) : Status();
      !typed) {
    return fail("user", typed.error());
  }
  const std::string path = "/synod/v1/names";
  const std::string of_one = path + "/" + http::percent_encode(words[1]);
  const auto answer = adds   ? ask_rights(session, *target, "POST", path, body)
                      : sets ? ask_rights(session, *target, "PUT", of_one + "/password", body)
                             : ask_rights(session, *target, "DELETE", of_one);
  if (!answer) {
    return fail("user", answer.error());
  }
  if (as_json) {
    print_json(answer->is_null() ? Json::object({}) : *answer);
  } else {
    stdio::println(" {} {}", words[1], outcome_of(words.front(), list, subject));
  }
  return exit_success;
}

}  // namespace synod::cli
