#include "cli/client/routes_client.h"

#include <fmt/format.h>

#include "cli/client/job_client.h"
#include "cli/client/named.h"
#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

std::string path_of_route(const std::string& typed) {
  const std::string name = plain_name(typed.substr(typed.find(':') + 1));
  if (typed.starts_with("issuer:")) {
    return "/synod/v1/routes/@issuer/" + http::percent_encode(name);
  }
  const std::size_t slash = name.find('/');
  return fmt::format(
      "/synod/v1/routes/{}/{}",
      slash == std::string::npos ? "default" : http::percent_encode(name.substr(0, slash)),
      http::percent_encode(name.substr(slash + 1)));
}

std::string with_commas(const json::Value& list) {
  std::string text;
  for (const json::Value& one : list.items()) {
    text.append(text.empty() ? "" : ",").append(one.as_string());
  }
  return text;
}

void print_winning_rule(const json::Value& found) {
  if (found.find("app") != nullptr) {
    stdio::println(" app       {}{}", found["app"].as_string().substr(1),
                   found["blocked"].as_bool() ? ", but a label blocks it" : "");
  } else {
    stdio::println(" rule      route:{}, rules[{}] {}", found["route"].as_string().substr(1),
                   found["rule"].as_int(), found["rule_name"].as_string());
  }
  if (!found["groups"].items().empty()) {
    stdio::println(" gateway   {}", with_commas(found["groups"]));
  }
  if (found.find("redirect") != nullptr) {
    stdio::println(" redirect  {}", found["redirect"].as_string());
  }
  for (const json::Value& one : found["backends"].items()) {
    stdio::println(
        " backend   {}:{}{}, {}", one["app"].as_string().substr(1), one["port"].as_int(),
        found["target"].as_string(),
        one["fallback"].as_bool() ? "fallback" : fmt::format("weight {}", one["weight"].as_int()));
  }
}

}  // namespace

Result<json::Value> route_definition(Session& session, const Target& target,
                                     const std::string& typed) {
  return change_jobs(session, target, "GET", path_of_route(typed), {});
}

int delete_route(Session& session, const Target& target, const std::string& typed) {
  if (const auto done = change_jobs(session, target, "DELETE", path_of_route(typed), {}); !done) {
    return fail("kill", done.error(), "synod ingress routes");
  }
  stdio::println(" {} is deleted", typed);
  return exit_success;
}

Result<json::Value> list_routes(Session& session, const Target& target) {
  SYNOD_TRY_ASSIGN(const json::Value all,
                   change_jobs(session, target, "GET", "/synod/v1/routes", {}));
  return all["routes"];
}

std::string route_table(const json::Value& routes) {
  std::vector<std::vector<std::string>> rows{{"ROUTE", "PARENTS", "HOSTS", "RULES"}};
  std::string warnings;
  for (const json::Value& one : routes.items()) {
    const std::string name = fmt::format("route:{}", one["id"].as_string().substr(1));
    rows.push_back({name, with_commas(one["parents"]), with_commas(one["hosts"]),
                    std::to_string(one["rules"].as_int())});
    for (const json::Value& warning : one["warnings"].items()) {
      warnings += fmt::format(" warning: {}: {}\n", name, warning.as_string());
    }
  }
  return rows.size() == 1 ? "" : table(rows) + warnings;
}

int explain_url(Session& session, const Target& target, const std::string& url,
                const ExplainedRequest& request, bool as_json) {
  std::string path = fmt::format("/synod/v1/routes?url={}&method={}", http::percent_encode(url),
                                 http::percent_encode(request.method));
  for (const std::string& header : request.headers) {
    path += "&header=" + http::percent_encode(header);
  }
  const auto found = change_jobs(session, target, "GET", path, {});
  if (!found) {
    return fail("explain", found.error(), "synod ingress routes");
  }
  as_json ? print_json(*found) : print_winning_rule(*found);
  return exit_success;
}

}  // namespace synod::cli
