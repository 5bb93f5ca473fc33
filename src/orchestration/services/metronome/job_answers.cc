#include "orchestration/services/metronome/job_answers.h"

#include <algorithm>
#include <map>

#include "orchestration/services/spec/app_json.h"

namespace synod::services::job_answers {

using Json = json::Value;

http::Response said(int status, const Json& json) {
  return http::json_response(status, json::to_string(json));
}

http::Response refused(int status, const std::string& message) {
  return said(status, Json::object({{"message", message}}));
}

http::Response not_there(const std::string& id, const std::string& what) {
  return said(404, Json::object({{"id", id}, {"message", what + " not found"}}));
}

http::Response faulty(const JobFaults& faults) {
  std::map<std::string, Json> errors;
  for (std::size_t i = 0; i < std::min(faults.size(), faults_told_max); ++i) {
    errors[faults[i].path].push(faults[i].text);
  }
  Json details = Json::array();
  for (const auto& [path, texts] : errors) {
    details.push(Json::object({{"path", path}, {"errors", texts}}));
  }
  return said(422, Json::object({{"message", "Object is not valid"}, {"details", details}}));
}

std::optional<Json> json_in(const http::Request& request, http::Responder& responder) {
  if (!request.headers.get("content-type").starts_with("application/json")) {
    responder.respond(refused(415, "The body must be application/json"));
    return std::nullopt;
  }
  auto json = json::parse(request.body);
  if (!json) {
    responder.respond(refused(400, "Invalid JSON: " + json.error().message));
    return std::nullopt;
  }
  return std::move(*json);
}

bool is_set(const http::Request& request, const std::string& name) {
  const auto found = request.query.find(name);
  return found != request.query.end() && http::equals_ignoring_case(found->second, "true");
}

}  // namespace synod::services::job_answers
