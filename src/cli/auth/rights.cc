// `synod rights`: who may do what, where; and whether that counts.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <map>

#include "cli/auth/rights_limits.h"
#include "cli/auth/rights_record.h"
#include "cli/client/local_users.h"
#include "cli/client/namespace_users.h"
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
#include "server/session/own_socket.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr char rights_path[] = "/synod/v1/rights";

struct RightsFlags {
  TargetOptions target;
  std::string lasts;
  std::string why;
  std::string admin;
  std::string local;
  bool from_registry = false;
  std::vector<std::string> words;
};

std::string text_in(const Json& json, const char* member) {
  return std::string(json[member].as_string());
}

std::string state_in_words(const std::string& state) {
  return state == "rehearse" ? "rehearsed" : state;
}

// Whom a grant can name, of those that servers tell of; empty if nobody is known by a name.
std::string grantee_of(const std::string& who) {
  constexpr std::string_view task = "a task of ";
  const std::string name = who.starts_with(task) ? who.substr(task.size()) : who;
  return !name.contains(' ') ? name : "";
}

// "@shop change /shop"
std::string grant_in_words(const Json& grant) {
  return text_in(grant, "who") + " " + text_in(grant, "right") + " " + text_in(grant, "place");
}

class RightsCommand {
 public:
  RightsCommand(Session& session, const RightsFlags& flags, const Target& target)
      : session_(session), flags_(flags), target_(target) {}

  int run() {
    const std::string verb = flags_.words.empty() ? "" : flags_.words.front();
    return verb == "grant" || verb == "revoke" ? change(verb)
           : verb == "who"                     ? who()
           : verb == "may"                     ? may()
           : verb == "rehearsed"               ? rehearsed()
           : verb == "provider"                ? set_provider()
           : verb == "confirm"                 ? confirm()
           : verb == "limit"
               ? set_limits(session_, target_, flags_.words, flags_.target.output == "json")
           : verb.empty() ? list()
                          : set_state(verb);
  }

 private:
  Result<Json> ask(const std::string& method, const std::string& more, const Json& body = {}) {
    return ask_rights(session_, target_, method, rights_path + more, body);
  }
  // The exit code, once the answer was printed as JSON or was an error; else nullopt.
  std::optional<int> told(const Result<Json>& answer) const {
    if (!answer) {
      return fail("rights", answer.error());
    }
    if (flags_.target.output == "json") {
      print_json(*answer);
      return exit_success;
    }
    return std::nullopt;
  }

  std::int64_t now_ms() const { return session_.lane().wall().millis; }

  int list();
  int change(const std::string& verb);
  void tell_of_nobody(const std::string& who);
  int who();
  int may();
  Result<Json> gather_rehearsed();
  int rehearsed();
  int set_state(const std::string& state);
  int set_provider();
  int confirm();

  Session& session_;
  const RightsFlags& flags_;
  const Target& target_;
};

int RightsCommand::list() {
  const auto answer = ask("GET", "");
  if (const auto code = told(answer)) {
    return *code;
  }
  const std::string state = text_in(*answer, "state");
  stdio::println(" access control is {}{}", state_in_words(state),
                 state == "open"       ? ": grants are not enforced yet"
                 : state == "rehearse" ? ": requests are checked and recorded, but none is denied"
                                       : "");
  std::vector<Json> grants = (*answer)["grants"].items();
  if (state != "on" && target_.tls.empty()) {
    stdio::println(" the cluster is {}", open_to_in_words(text_in(*answer, "local")));
  }
  std::stable_sort(grants.begin(), grants.end(), [](const Json& a, const Json& b) {
    return a["place"].as_string() < b["place"].as_string();
  });
  std::vector<std::vector<std::string>> rows;
  std::string last;
  for (const Json& grant : grants) {
    const std::string place = text_in(grant, "place");
    rows.push_back({place == last ? "" : place, text_in(grant, "who"), text_in(grant, "right"),
                    terms_of(grant, now_ms())});
    last = place;
  }
  stdio::print("{}", table(rows));
  print_limits(*answer);
  if (rows.empty() && state != "open") {
    stdio::println(
        " {}",
        as_typed("grants are visible to the owners of their path; to see yours: synod whoami"));
  }
  return exit_success;
}

// Most often a typing error; but a provider may tell of a group when somebody logs in.
void RightsCommand::tell_of_nobody(const std::string& who) {
  const bool is_group = who.starts_with('@');
  if (who.starts_with('/') || who == "known" || who == "anyone") {
    return;
  }
  const auto answer = ask("GET", "");
  const Json::Array names = answer ? (*answer)["names"].items() : Json::Array();
  const bool is_known = std::any_of(names.begin(), names.end(), [&](const Json& one) {
    const auto& groups = one["groups"].items();
    return is_group ? std::any_of(groups.begin(), groups.end(),
                                  [&](const Json& group) { return group == Json(who.substr(1)); })
                    : one["name"].as_string() == who;
  });
  if (answer && !names.empty() && !is_known) {
    stdio::println(" ({}: synod user list)", is_group
                                                 ? ("no user is in " + who + " yet").c_str()
                                                 : ("there is no user " + who + " yet").c_str());
  }
}

int RightsCommand::change(const std::string& verb) {
  const bool grants = verb == "grant";
  const std::string place = access::place_of_app(flags_.words.back());
  Json body = Json::object({{"who", flags_.words[1]}, {"place", place}});
  if (grants) {
    body.set("right", flags_.words[2]);
    if (!flags_.lasts.empty()) {
      body.set("until", now_ms() + parse_duration(flags_.lasts)->millis());
    }
    if (!flags_.why.empty()) {
      body.set("why", flags_.why);
    }
  }
  const auto answer = ask("POST", "/" + verb, body);
  if (const auto code = told(answer)) {
    return *code;
  }
  if (grants) {
    const std::string terms = terms_of(body, now_ms());
    stdio::println(" {} may {} {}{}", flags_.words[1], flags_.words[2], place,
                   terms.empty() ? "" : (", " + terms).c_str());
    tell_of_nobody(flags_.words[1]);
  } else {
    stdio::println(" {} no longer has a grant at {}", flags_.words[1], place);
  }
  return exit_success;
}

int RightsCommand::who() {
  const auto answer = ask("GET", "/who?right=" + http::percent_encode(flags_.words[1]) + "&place=" +
                                     http::percent_encode(access::place_of_app(flags_.words[2])));
  if (const auto code = told(answer)) {
    return *code;
  }
  for (const Json& one : (*answer)["who"].items()) {
    stdio::println("{}", std::string(one.as_string()));
  }
  return exit_success;
}

// As grep: 1 is a no.
int RightsCommand::may() {
  const auto answer = ask("GET", "/may?who=" + http::percent_encode(flags_.words[1]) +
                                     "&right=" + http::percent_encode(flags_.words[2]) + "&place=" +
                                     http::percent_encode(access::place_of_app(flags_.words[3])));
  const auto code = told(answer);
  if (code && *code != exit_success) {
    return *code;
  }
  const bool may = (*answer)["may"].as_bool();
  if (!code) {
    const Json* grant = answer->find("grant");
    const std::string why = text_in(*answer, "why");
    const std::string terms = grant == nullptr ? "" : terms_of(*grant, now_ms());
    stdio::println(" {}{}{}", may ? "yes" : "no",
                   grant != nullptr ? (": " + grant_in_words(*grant)).c_str()
                   : why.empty()    ? ""
                                    : (": " + why).c_str(),
                   terms.empty() ? "" : (", " + terms).c_str());
  }
  return may ? exit_success : exit_failed;
}

// Each server counts what it would have refused itself.
Result<Json> RightsCommand::gather_rehearsed() {
  const std::string path = std::string(rights_path) + "/rehearsed";
  std::map<std::array<std::string, 3>, Json> found;
  const auto add = [&found](const Json& answer) {
    for (const Json& one : answer["refused"].items()) {
      Json& seen = found[{text_in(one, "place"), text_in(one, "who"), text_in(one, "right")}];
      Json sum = one;
      sum.set("times", one["times"].as_int() + seen["times"].as_int());
      sum.set("last", std::max(one["last"].as_int(), seen["last"].as_int()));
      seen = std::move(sum);
    }
  };
  SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session_, target_));
  for (const Json& master : view.json["masters"].items()) {
    SYNOD_TRY_ASSIGN(const Json answer, session_.get(text_in(master, "address"), path));
    add(answer);
  }
  if (view.subscribed("synod-services")) {
    http::Request request;
    request.target = path;
    const auto answer = call_services(session_, target_, std::move(request));
    const auto json = answer ? json::parse(answer->body) : Result<Json>(answer.error());
    if (json && answer->status == 200) {
      add(*json);
    }
  }
  Json all = Json::array();
  for (auto& [key, one] : found) {
    all.push(std::move(one));
  }
  return Json::object({{"refused", std::move(all)}});
}

int RightsCommand::rehearsed() {
  const auto answer = gather_rehearsed();
  if (const auto code = told(answer)) {
    return *code;
  }
  std::vector<std::vector<std::string>> rows;
  std::string cures;
  for (const Json& one : (*answer)["refused"].items()) {
    const std::int64_t times = one["times"].as_int();
    rows.push_back({text_in(one, "who"), text_in(one, "right"), text_in(one, "place"),
                    fmt::format("{} time{}, last {}", times, times == 1 ? "" : "s",
                                moment_in_words(one["last"].as_int()))});
    const Json& grant = one["grant"];
    if (const std::string who = grantee_of(text_in(grant, "who")); !who.empty()) {
      cures += fmt::format("   synod acl grant {} {} {}\n", who, text_in(grant, "right"),
                           text_in(grant, "place"));
    }
  }
  print_beyond(session_, target_, stdout);
  if (rows.empty()) {
    stdio::println(" no request would have been denied so far");
    return exit_success;
  }
  stdio::print(
      " with access control on, these would have been denied:\n"
      "{}",
      table(rows));
  if (!cures.empty()) {
    stdio::print(
        " grants that would allow them:\n"
        "{}",
        as_typed(cures));
  }
  return exit_success;
}

int RightsCommand::set_provider() {
  const std::string& file = flags_.words[1];
  const bool drops = file == "none";
  const auto text = drops ? Result<std::string>("{}") : read_content(file, limits::document_size);
  const auto body = text ? json::parse(*text) : Result<Json>(text.error());
  if (!body) {
    return fail("rights", with_context(file, body.error()));
  }
  const auto answer = drops ? ask("DELETE", "/provider") : ask("PUT", "/provider", *body);
  if (const auto code = told(answer)) {
    return *code;
  }
  if (drops) {
    stdio::println(" single sign-on (OIDC) is off");
  } else {
    stdio::println(
        " users log in at {}. Register this redirect URI with its client:\n"
        " {}{}",
        text_in(*body, "issuer"), text_in(*body, "public_url"), "/synod/v1/login");
  }
  return exit_success;
}

int RightsCommand::confirm() {
  if (const auto code = told(ask("POST", "/confirm", Json::object({})))) {
    return *code;
  }
  stdio::println(" the tokens, passwords and certificates of the restored backup are accepted");
  return exit_success;
}

int RightsCommand::set_state(const std::string& state) {
  if (flags_.from_registry) {
    const Status opened = open_rights_record(session_, target_, flags_.target.zk, flags_.local);
    const auto code = told(opened ? Result<Json>(Json::object({{"state", state}}))
                                  : Result<Json>(opened.error()));
    if (!code) {
      stdio::println(" access control is off, written directly to the cluster state");
    }
    return code.value_or(exit_success);
  }
  if (const Status kept = state == "on" ? keep_users_of_idle_volumes(session_, target_) : Status();
      !kept) {
    stdio::println(stderr, " stopped apps may lose access to their volumes: {}",
                   kept.error().message);
  } else if (state == "on") {
    print_beyond(session_, target_, stderr);
  }
  Json body = Json::object({{"state", state}});
  if (!flags_.admin.empty()) {
    body.set("admin", flags_.admin);
  }
  if (!flags_.local.empty()) {
    body.set("local", flags_.local);
  }
  const auto answer = ask("POST", "/state", body);
  if (const auto code = told(answer)) {
    return *code;
  }
  if (const std::string token = text_in(*answer, "token"); !token.empty()) {
    tell_token(
        token,
        "access control is " + state_in_words(state) + ", and " + flags_.admin +
            " is the administrator. This token is shown only once; use it with: synod login");
    if (const std::string link = text_in(*answer, "link"); !link.empty()) {
      stdio::println(stderr,
                     " this link logs you in to the web console, once and within ten minutes:\n"
                     " {}",
                     link);
    }
  } else {
    stdio::println(" access control is {}{}", state_in_words(state),
                   flags_.local.empty()
                       ? ""
                       : (", and the cluster is " + open_to_in_words(flags_.local)).c_str());
  }
  if (state == "on") {
    print_root_notices(session_, target_, text_in(*answer, "token"));
  }
  return exit_success;
}

// What can be told wrong before any server is asked; nullopt if nothing is.
std::optional<int> rights_usage_error(const RightsFlags& flags) {
  if (!flags.words.empty() && flags.words.front() == "limit") {
    const auto wish = limits_of_words(flags.words);
    return wish ? std::nullopt : std::optional(fail("rights", wish.error(), "synod acl --help"));
  }
  const std::string verb = flags.words.empty() ? "" : flags.words.front();
  const auto refuse = [](const std::string& message) {
    return fail("rights", Error{ErrorCode::invalid_argument, message}, "synod acl --help");
  };
  if (verb != "grant" && (!flags.lasts.empty() || !flags.why.empty())) {
    return refuse("--for and --why apply only to grant");
  }
  const auto lasts = parse_duration(flags.lasts);
  if (!flags.lasts.empty() && (!lasts || *lasts <= Duration())) {
    return refuse("--for must be a duration such as 2h, not \"" + flags.lasts + "\"");
  }
  if (verb != "on" && !flags.admin.empty()) {
    return refuse("--admin applies only to on");
  }
  if (verb != "open" && !flags.local.empty()) {
    return refuse("--local applies only to open");
  }
  if (verb != "open" && flags.from_registry) {
    return refuse("--from-registry applies only to open");
  }
  const std::string right = verb == "who"                      ? flags.words[1]
                            : verb == "grant" || verb == "may" ? flags.words[2]
                                                               : "see";
  if (!access::right_of(right)) {
    return refuse("\"" + right + "\" is not a permission: use see, read, change, enter or own");
  }
  return std::nullopt;
}

}  // namespace

int rights_main(const std::vector<std::string>& arguments) {
  RightsFlags rights;
  Flags flags("rights");
  add_target_flags(flags, &rights.target);
  flags.text("for=DURATION", &rights.lasts, "grant: expire after this duration, such as 2h");
  flags.text("why", &rights.why, "grant: a note for colleagues");
  flags.text("admin=USER", &rights.admin,
             "on: the administrator, who owns every path and gets a token");
  flags.text("local", &rights.local,
             "open: which local users have full access, besides root and the servers' user: owner "
             "(none), everyone, or a Unix group");
  flags.toggle("from-registry", &rights.from_registry,
               "open: break-glass access; writes to the cluster state with its credentials, "
               "without a token");
  flags.rest("VERB", &rights.words, "");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (const auto error = rights_usage_error(rights)) {
    return *error;
  }
  Session session;
  if (rights.words.empty() || rights.words.front() == "who") {
    session.display_as(rights.target.output);
  }
  // Nobody's login counts before that, so root on a master's node needs none.
  const bool confirms = !rights.words.empty() && rights.words.front() == "confirm";
  const auto target = (confirms ? find_target_or_socket : find_target)(session, rights.target);
  if (!target) {
    return fail("rights", target.error());
  }
  return RightsCommand(session, rights, *target).run();
}

}  // namespace synod::cli
