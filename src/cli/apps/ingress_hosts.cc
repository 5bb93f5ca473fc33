#include "cli/apps/ingress_hosts.h"

#include <fmt/format.h>

#include <map>
#include <set>

#include "cli/apps/ingress_certificates.h"
#include "cli/apps/names.h"
#include "cli/client/json_summary.h"
#include "cli/client/routes_client.h"
#include "network/names/core/host_claims.h"
#include "server/calls/services_client.h"
#include "server/config/catalog.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

int list_hosts(Session& session, const Target& target, bool as_json) {
  auto hosts = ask_names(session, target, "hosts");
  const auto rules = hosts ? list_routes(session, target) : hosts;
  if (!rules) {
    return fail("ingress", rules.error());
  }
  hosts->set("http_routes", *rules);
  if (as_json) {
    stdio::println("{}", json::to_pretty_string(*hosts));
    return exit_success;
  }
  std::vector<std::vector<std::string>> rows{{"HOST", "PATH", "APP", "PORT", "STATE"}};
  const auto text = [](const json::Value& value) { return std::string(value.as_string()); };
  for (const json::Value& route : (*hosts)["routes"].items()) {
    std::string state = text(route["state"]);
    if (route["https_only"].as_bool()) {
      state += ", HTTPS only";
    }
    for (const json::Value& group : route["groups"].items()) {
      state += ", group " + text(group);
    }
    rows.push_back(
        {text(route["host"]), text(route["path"]), text(route["app"]), text(route["port"]), state});
  }
  const std::string tables = (rows.size() == 1 ? "" : table(rows)) + route_table(*rules);
  stdio::print("{}", tables.empty() ? " no app has a host\n" : tables.c_str());
  for (const json::Value& one : (*hosts)["assigned"].items()) {
    stdio::println(" {} is assigned to {}", text(one["host"]), text(one["owner"]));
  }
  return exit_success;
}

// `words`: the host, and its owner unless it is to have none.
int set_host_owner(Session& session, const Target& target, const std::vector<std::string>& words) {
  const bool assigns = words.size() == 2;
  http::Request request;
  request.method = assigns ? "PUT" : "DELETE";
  request.target = "/synod/v1/hosts/" + http::percent_encode(words[0]);
  if (assigns) {
    request.headers.set("Content-Type", "application/json");
    request.body = json::to_string(json::Value::object({{"owner", words[1]}}));
  }
  const auto response = call_services(session, target, std::move(request));
  if (!response) {
    return fail("ingress", response.error());
  }
  if (response->status != 204) {
    return fail("ingress", Error{ErrorCode::refused, message_of(*response)});
  }
  stdio::println(" {} is {}", words[0],
                 assigns ? ("assigned to " + words[1]).c_str() : "no longer assigned");
  return exit_success;
}

}  // namespace

std::string ingress_notices(Session& session, const Target& target) {
  const auto hosts = ask_names(session, target, "hosts");
  std::set<std::string> blocked;
  std::set<std::string> contested;
  std::map<std::string, std::string> namespaces;  // by host and path
  for (const json::Value& route : hosts ? (*hosts)["routes"].items() : json::Value::Array()) {
    const std::string app(route["app"].as_string().substr(1));
    const std::string host(route["host"].as_string());
    const std::string_view state = route["state"].as_string();
    if (state == "blocked") {
      blocked.insert(app);
    }
    const std::string own(names::core::namespace_of(app));
    const std::string key = host + std::string(route["path"].as_string());
    if (state != "not_owner" && namespaces.emplace(key, own).first->second != own) {
      contested.insert(host);
    }
  }
  const auto first_of = [](const std::set<std::string>& all) {
    return *all.begin() + (all.size() == 1 ? "" : fmt::format(" and {} more", all.size() - 1));
  };
  std::string text;
  if (!blocked.empty()) {
    text += fmt::format(" ingress  a label that it cannot enforce blocks {}: {}\n",
                        first_of(blocked), as_typed("synod explain " + *blocked.begin()));
  }
  std::set<std::string> missing;
  for (const json::Value& one : hosts ? (*hosts)["missing_apps"].items() : json::Value::Array()) {
    missing.emplace(one["app"].as_string());
  }
  if (!missing.empty()) {
    text += fmt::format(" ingress  an HTTPRoute refers to an app that does not exist ({}): {}\n",
                        first_of(missing), as_typed("synod ingress routes"));
  }
  if (!contested.empty()) {
    text += fmt::format(" ingress  several namespaces claim {}: {}\n", first_of(contested),
                        as_typed("synod ingress assign HOST NAMESPACE"));
  }
  return text;
}

std::optional<int> ingress_hosts_main(const std::vector<std::string>& arguments) {
  if (arguments.empty() || find_verb(*find_command("ingress"), arguments.front()) == nullptr) {
    return std::nullopt;
  }
  TargetOptions options;
  std::vector<std::string> words;
  Flags flags("ingress");
  add_target_flags(flags, &options);
  flags.rest("VERB", &words, "");
  if (const auto exit = flags.parse(arguments)) {
    return exit;
  }
  const std::string verb = words.front();
  words.erase(words.begin());
  if (verb != "routes" && verb != "certificates") {
    summarize_as(options.output);
  }
  Session session;
  const auto target = find_target(session, options);
  if (!target) {
    return fail("ingress", target.error());
  }
  if (verb == "certificates") {
    return list_ingress_certificates(session, *target, options.output == "json");
  }
  if (verb == "retry") {
    return retry_certificate_order(session, *target, words.front());
  }
  return verb == "routes" || verb == "hosts"
             ? list_hosts(session, *target, options.output == "json")
             : set_host_owner(session, *target, words);
}

}  // namespace synod::cli
