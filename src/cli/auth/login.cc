// `synod login`, `synod logout`, `synod whoami`: who the commands of this user are, at one cluster.
#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <memory>
#include <set>

#include "cli/client/typed_secret.h"
#include "platform/access/token.h"
#include "platform/http/members.h"
#include "server/calls/rights_client.h"
#include "server/config/commands.h"
#include "server/config/context_file.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr char me_path[] = "/synod/v1/me";
constexpr std::size_t token_file_size_max = 4096;

Result<std::string> first_line_of(const std::string& path) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(
      std::fopen(path.c_str(), "r"),
      [](std::FILE* opened) { return opened == nullptr ? 0 : std::fclose(opened); });
  std::string text(token_file_size_max, '\0');
  if (file == nullptr ||
      std::fgets(text.data(), static_cast<int>(text.size()), file.get()) == nullptr) {
    return Error{ErrorCode::invalid_argument, path + " cannot be read, or is empty"};
  }
  return text.substr(0, text.find_first_of(std::string("\n\0", 2)));
}

// Errors never repeat what was typed.
Result<std::string> read_token(Session& session, const std::string& path) {
  SYNOD_TRY_ASSIGN(std::string token,
                   path.empty() ? typed_secret(session, "token") : first_line_of(path));
  const auto is_space = [](unsigned char c) { return std::isspace(c) != 0; };
  std::erase_if(token, is_space);
  if (token.empty()) {
    return Error{
        ErrorCode::invalid_argument,
        "no token was given; to log in through the web console instead: synod login --page"};
  }
  if (!access::looks_like_token(token)) {
    return Error{ErrorCode::invalid_argument, "this is not a token: tokens begin with synod_"};
  }
  if (!access::is_whole_token(token)) {
    return Error{ErrorCode::invalid_argument, "this token is incomplete or mistyped"};
  }
  return token;
}

// Somebody who is logged in on the page says that this terminal is theirs.
Result<std::string> log_in_by_page(Session& session, const Target& target) {
  constexpr char path[] = "/synod/v1/terminals";
  constexpr Duration patience = Duration::seconds(600);
  SYNOD_TRY_ASSIGN(const Json begun, ask_rights(session, target, "POST", path, Json::object({})));
  SYNOD_TRY_ASSIGN(const Json me, ask_rights(session, target, "GET", me_path));
  const std::string code(begun["code"].as_string());
  stdio::println(stderr,
                 " open  {}{}/#/terminal/{}\n"
                 " and confirm there that {} is your terminal",
                 http::scheme_of(session.tls()), std::string(me["leader"]["address"].as_string()),
                 code, code);
  const Instant deadline = session.lane().now() + patience;
  while (session.lane().now() < deadline) {
    SYNOD_TRY_ASSIGN(const Json told, ask_rights(session, target, "POST", path,
                                                 Json::object({{"secret", begun["secret"]}})));
    if (const std::string login(told["login"].as_string()); !login.empty()) {
      return login;
    }
    if (!session.wait(Duration::seconds(1))) {
      return Error{ErrorCode::closed, "interrupted"};
    }
  }
  return Error{ErrorCode::timed_out, "the login was not confirmed within ten minutes"};
}

std::string in_one_line(const Json& list) {
  std::string text;
  for (const Json& item : list.items()) {
    text += (text.empty() ? "" : ", ") + std::string(item.as_string());
  }
  return text;
}

void print_who(const Json& who) {
  const std::string_view state = who["rights"].as_string();
  if (who["name"].as_string().empty() && (state.empty() || state == "open")) {
    stdio::println(" access control is off: no login is required");
    return;
  }
  const std::string groups = in_one_line(who["groups"]);
  const std::string proof(who["proof"].as_string());
  const std::string name(who[who["task_of"].is_null() ? "name" : "task_of"].as_string());
  const std::int64_t until = who["until"].as_int();
  stdio::println(" {}{}{}{}", name.empty() ? "anonymous" : name.c_str(),
                 groups.empty() ? "" : ("   groups: " + groups).c_str(),
                 proof.empty() ? "" : ("   by " + proof).c_str(),
                 until == 0 ? "" : (", until " + moment_in_words(until)).c_str());
  std::vector<std::vector<std::string>> rows;
  for (const Json& place : who["places"].items()) {
    rows.push_back(
        {std::string(place["place"].as_string()), std::string(place["right"].as_string())});
  }
  stdio::print("{}", table(rows));
  if (name.empty()) {
    stdio::println(" {}", as_typed("with a token: synod login"));
  } else if (rows.empty()) {
    stdio::println(" no permissions are granted to {}", name);
  }
}

// The master that was named comes first: its name may be the only one that this machine can reach.
ClusterContext context_of(const Target& target, const Json& view) {
  ClusterContext context{target.masters, {}, target.tls};
  for (const Json& master : view["masters"].items()) {
    const std::string address(master["address"].as_string());
    if (!context.has_master(address)) {
      context.masters.push_back(address);
    }
    const std::size_t colon = address.rfind(':');
    for (const Json& agent : view["agents"].items()) {
      if (colon != std::string::npos &&
          agent["address"].as_string().starts_with(address.substr(0, colon + 1))) {
        context.aliases.push_back(std::string(agent["hostname"].as_string()) +
                                  address.substr(colon));
      }
    }
  }
  return context;
}

// A login to another cluster replaces a named context only on request.
Status keep_context(ClusterContext context) {
  const ClusterContext before = read_context().value_or(ClusterContext());
  const bool is_same = before.has_master(context.masters.front());
  const std::string name =
      is_same || !requested_context().empty() ? current_context() : default_context;
  context.default_namespace = is_same ? before.default_namespace : "";
  SYNOD_TRY(write_context(std::move(context), name));
  return use_context(name);
}

Status keep_login(Session& session, const Target& target, const std::string& token) {
  const Json view = read_cluster_view(session, target).value_or({}).json;
  const ClusterContext context = context_of(target, view);
  // Every server by which the cluster may be named next time. Only TLS proves that a host name
  // leads to it.
  std::set<std::string> servers(context.masters.begin(), context.masters.end());
  if (!target.tls.empty()) {
    servers.insert(context.aliases.begin(), context.aliases.end());
  }
  servers.insert(target.coordinators.begin(), target.coordinators.end());
  for (const Json& coordinator : view["coordinators"].items()) {
    servers.emplace(coordinator["address"].as_string());
  }
  SYNOD_TRY(keep_proof({servers.begin(), servers.end()}, token));
  if (target.file.has_value() || target.masters.empty()) {
    return {};
  }
  SYNOD_TRY(keep_context(context));
  stdio::println(stderr, " commands now use {} wherever they find no local cluster",
                 target.masters.front());
  return {};
}

Result<Json> ask_who(Session& session, const Target& target) {
  SYNOD_TRY_ASSIGN(const Json me, ask_rights(session, target, "GET", me_path));
  const Json* told = me.find("who");
  if (told == nullptr) {
    return Error{ErrorCode::unsupported, "the masters run a release that does not support login"};
  }
  Json who = *told;
  constexpr std::string_view by_token = "token ";
  const std::string_view proof = who["proof"].as_string();
  const auto tokens = proof.starts_with(by_token)
                          ? ask_rights(session, target, "GET", "/synod/v1/tokens")
                          : Result<Json>(Json());
  for (const Json& token : tokens ? (*tokens)["tokens"].items() : Json::Array()) {
    if (token["id"].as_string() == proof.substr(by_token.size())) {
      who.set("until", token["until"].as_int());
    }
  }
  return who;
}

}  // namespace

int login_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::string token_file;
  bool by_page = false;
  Flags flags("login");
  flags.toggle("page", &by_page, "log in through the web console instead of with a token");
  add_target_flags(flags, &options);
  flags.text("token-file=FILE", &token_file, "a file with the token, such as a mounted secret");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  Session session;
  const auto target = find_target(session, options);
  if (!target) {
    return fail("login", target.error());
  }
  if (by_page) {
    session.show({});
  }
  const auto token = by_page ? log_in_by_page(session, *target) : read_token(session, token_file);
  if (!token) {
    return fail("login", token.error());
  }
  const bool is_overruled = session.proof().source == "SYNOD_TOKEN";
  session.show({*token, token_file.empty() ? "standard input" : token_file});
  const auto who = ask_who(session, *target);
  if (!who) {
    return fail("login", who.error());
  }
  if (session.hid_proof()) {
    return fail("login", Error{ErrorCode::permission_denied, "nothing was saved"});
  }
  if ((*who)["name"].as_string().empty() && (*who)["rights"].as_string() == "on") {
    return fail("login", Error{ErrorCode::permission_denied,
                               "the cluster does not accept this token: it has expired, was "
                               "revoked, or belongs to another cluster. Nothing was saved"});
  }
  if (const Status kept = keep_login(session, *target, *token); !kept) {
    return fail("login", kept.error());
  }
  if (options.output == "json") {
    print_json(*who);
  } else {
    print_who(*who);
  }
  if (is_overruled) {
    stdio::println(stderr, "SYNOD_TOKEN is set and takes precedence over this login");
  }
  return exit_success;
}

int logout_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  Flags flags("logout");
  add_target_flags(flags, &options);
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  Session session;
  const auto target = find_target(session, options);
  if (!target) {
    return fail("logout", target.error());
  }
  Proof kept = kept_proof(known_servers(*target));
  const auto forgotten = forget_proof(known_servers(*target));
  if (!forgotten) {
    return fail("logout", forgotten.error());
  }
  if (!kept.token.empty() && !access::looks_like_token(kept.token)) {
    session.show(std::move(kept));
    if (const auto ended = ask_rights(session, *target, "DELETE", "/synod/v1/login"); !ended) {
      return fail("logout", with_context("the saved login was removed, but not revoked (signing "
                                         "out of the web console does that)",
                                         ended.error()));
    }
  }
  if (const auto context = read_context(); context && current_context() == default_context &&
                                           kept_proof(context->masters).token.empty()) {
    if (const Status removed = remove_context(); !removed) {
      return fail("logout", removed.error());
    }
  }
  if (options.output == "json") {
    print_json(Json::object({{"logged_out", *forgotten}}));
  } else {
    stdio::println(" {}", *forgotten ? "logged out" : "not logged in");
  }
  return exit_success;
}

int whoami_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  Flags flags("whoami");
  add_target_flags(flags, &options);
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  Session session;
  const auto target = find_target(session, options);
  if (!target) {
    return fail("whoami", target.error());
  }
  const auto who = ask_who(session, *target);
  if (!who) {
    return fail("whoami", who.error());
  }
  options.output == "json" ? print_json(*who) : print_who(*who);
  return exit_success;
}

}  // namespace synod::cli
