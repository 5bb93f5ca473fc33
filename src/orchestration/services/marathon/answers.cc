#include "orchestration/services/marathon/answers.h"

#include <algorithm>

#include "orchestration/services/core/names.h"

namespace synod::services {
namespace {

using Json = json::Value;

// A page of another site can make a browser post text, but not JSON, without asking first.
bool is_json(const http::Request& request) {
  return request.headers.get("content-type").starts_with("application/json");
}

}  // namespace

http::Response answer(int status, const Json& json) {
  return http::json_response(status, json::to_string(json));
}

http::Response refusal(int status, const std::string& message) {
  return answer(status, Json::object({{"message", message}}));
}

http::Response refusal(const Faults& faults) {
  // Wrong forms are told alone: what follows from them would mislead.
  const bool form =
      std::any_of(faults.begin(), faults.end(), [](const Fault& f) { return f.form; });
  Json details = Json::array();
  for (const Fault& fault : faults) {
    if (fault.form == form && details.items().size() < faults_told_max) {
      Json errors = Json::array().push(fault.text);
      if (!fault.allowed.empty()) {
        errors.push("must be one of " + fault.allowed);
      }
      details.push(Json::object({{"path", fault.path}, {"errors", std::move(errors)}}));
    }
  }
  return answer(422, Json::object({{"message", form ? "Invalid JSON" : "Object is not valid"},
                                   {"details", details}}));
}

bool flag(const http::Request& request, const std::string& name, bool otherwise) {
  const auto it = request.query.find(name);
  return it == request.query.end() ? otherwise : http::equals_ignoring_case(it->second, "true");
}

std::string query_of(const http::Request& request, const std::string& name) {
  const auto it = request.query.find(name);
  return it == request.query.end() ? "" : it->second;
}

std::vector<std::string> all_of(const http::Request& request, const std::string& name) {
  std::vector<std::string> found;
  std::string_view left = request.target;
  left.remove_prefix(std::min(left.find('?'), left.size()));
  while (!left.empty()) {
    left.remove_prefix(1);  // ? or &
    const std::string_view part = left.substr(0, left.find('&'));
    left.remove_prefix(part.size());
    for (const auto& [key, value] : http::parse_query(part)) {
      if (key == name || key == name + "[]") {
        found.push_back(value);
      }
    }
  }
  return found;
}

http::Request without_body(const http::Request& request) {
  http::Request kept;
  kept.method = request.method;
  kept.target = request.target;
  kept.headers = request.headers;
  kept.path = request.path;
  kept.query = request.query;
  kept.params = request.params;
  kept.peer = request.peer;
  kept.by_tls = request.by_tls;
  kept.user = request.user;
  kept.pass = request.pass;
  return kept;
}

Asked asked_of(const http::Request& request) {
  const auto it = request.params.find("id");
  Asked asked{core::absolute_name(it == request.params.end() ? "" : it->second, ""), "", ""};
  const auto means_parts = [](const std::string& word) {
    return word == "tasks" || word == "versions";
  };
  const std::string last = core::last_of(asked.name);
  const std::string above = core::group_of(asked.name);
  if (means_parts(core::last_of(above))) {
    return {core::group_of(above), core::last_of(above), last};
  }
  const bool of_group = last == "apps" && request.path.starts_with("/v2/groups");
  if (means_parts(last) || last == "restart" || of_group) {
    return {above, last, ""};
  }
  return asked;
}

Result<Json> body_of(const http::Request& request, http::Response* refused) {
  if (!is_json(request)) {
    *refused = refusal(415, "The body must be application/json");
    return Error{ErrorCode::invalid_argument, "no JSON"};
  }
  auto json = json::parse(request.body);
  if (!json) {
    *refused =
        answer(400, Json::object({{"message", "Invalid JSON"}, {"details", json.error().message}}));
  }
  return json;
}

}  // namespace synod::services
