// `synod user`: names of people and programs, with their groups.
#include <cstdio>

#include "cli/client/cluster_view.h"
#include "cli/client/rights_client.h"
#include "cli/client/session.h"
#include "cli/client/typed_secret.h"
#include "cli/config/commands.h"
#include "cli/config/flags.h"
#include "platform/http/message.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr VerbForm user_forms[] = {
    {"add", 1, "synod user add NAME [--groups shop,ops] [--password | --subject SUBJECT]"},
    {"password", 1, "synod user password NAME"},
    {"remove", 1, "synod user remove NAME"},
    {"list", 0, "synod user list"}};

// "shop,ops" -> ["shop", "ops"]. "@shop", as grants name it, is the same group.
Json groups_of(const std::string& text) {
  Json groups = Json::array();
  std::size_t at = 0;
  while (at < text.size()) {
    const std::size_t comma = std::min(text.find(',', at), text.size());
    const std::string group = text.substr(at, comma - at);
    if (!group.empty()) {
      groups.push(group.substr(group.front() == '@' ? 1 : 0));
    }
    at = comma + 1;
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
                       typed_password(session, "current password of " + name, &unread));
      body->set("old_password", old);
    }
  }
  SYNOD_TRY_ASSIGN(const std::string password,
                   typed_password(session, "new password of " + name, &unread));
  body->set("password", password);
  return {};
}

std::string outcome_of(const std::string& verb, const Json& groups, const std::string& subject) {
  if (verb != "add") {
    return verb == "password" ? "has a new password" : "is gone";
  }
  if (!subject.empty()) {
    return "is linked to the provider's account " + subject;
  }
  return groups.items().empty() ? "is in no group" : "is in " + groups_in_words(groups);
}

int list_users(Session& session, const Target& target, bool as_json) {
  const auto answer = ask_rights(session, target, "GET", "/synod/v1/rights");
  if (!answer.ok()) {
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
  std::fputs(table(rows).c_str(), stdout);
  return exit_success;
}

}  // namespace

int user_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::string groups;
  std::string subject;
  bool has_password = false;
  std::vector<std::string> words;
  Flags flags("user",
              "names of people and programs, with their groups: add, password, remove, list");
  add_target_flags(flags, &options);
  flags.text("groups", &groups, "add: by commas; these are all that the name has from now on");
  flags.toggle("password", &has_password,
               "add: with a password, asked for here, or the first line of standard input");
  flags.text("subject", &subject, "add: link the name to the provider's account with this `sub`");
  flags.rest("VERB", &words, "add NAME, password NAME, remove NAME, list");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (const auto error = check_verb("user", words, user_forms)) {
    return *error;
  }
  if ((!groups.empty() || !subject.empty()) && words.front() != "add") {
    const std::string flag = groups.empty() ? "--subject" : "--groups";
    return fail("user", Error{ErrorCode::invalid_argument, flag + " goes with add"},
                "synod user add NAME --groups shop,ops");
  }
  if (has_password && words.front() != "add") {
    return fail("user", Error{ErrorCode::invalid_argument, "--password goes with add"},
                "synod user password NAME");
  }
  Session session;
  const auto target = find_target(session, options);
  if (!target.ok()) {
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
      !typed.ok()) {
    return fail("user", typed.error());
  }
  const std::string path = "/synod/v1/names";
  const std::string of_one = path + "/" + http::percent_encode(words[1]);
  const auto answer = adds   ? ask_rights(session, *target, "POST", path, body)
                      : sets ? ask_rights(session, *target, "PUT", of_one + "/password", body)
                             : ask_rights(session, *target, "DELETE", of_one);
  if (!answer.ok()) {
    return fail("user", answer.error());
  }
  if (as_json) {
    print_json(answer->is_null() ? Json::object({}) : *answer);
  } else {
    std::printf(" %s %s\n", words[1].c_str(), outcome_of(words.front(), list, subject).c_str());
  }
  return exit_success;
}

}  // namespace synod::cli
