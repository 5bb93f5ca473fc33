#include "cli/client/job_client.h"

#include "cli/client/services_client.h"
#include "platform/http/message.h"

namespace synod::cli {
namespace {

using Json = json::Value;

}  // namespace

Result<Json> ask_jobs(Session& session, const Target& target, const std::string& job) {
  http::Request request;
  request.target = "/synod/v1/jobs" + (job.empty() ? "" : "?job=" + http::percent_encode(job));
  SYNOD_TRY_ASSIGN(const http::Response response,
                   call_services(session, target, std::move(request)));
  if (response.status != 200) {
    return Error{ErrorCode::unreachable, "the scheduler returned " +
                                             std::to_string(response.status) + ": " +
                                             response.body.substr(0, 200)};
  }
  return json::parse(response.body, {.size_bytes_max = 64 << 20, .values_max = SIZE_MAX});
}

Result<Json> find_job(Session& session, const Target& target, const std::string& job) {
  SYNOD_TRY_ASSIGN(const Json all, ask_jobs(session, target, job));
  if (job.empty() || all["jobs"].items().empty()) {
    return Error{ErrorCode::not_found, "there is no job \"" + job + "\""};
  }
  return all["jobs"].items().front();
}

Result<Json> change_jobs(Session& session, const Target& target, const std::string& method,
                         const std::string& path, const Json& body) {
  http::Request request;
  request.method = method;
  request.target = path;
  if (!body.is_null()) {
    request.headers.set("content-type", "application/json");
    request.body = json::to_string(body);
  }
  SYNOD_TRY_ASSIGN(const http::Response response,
                   call_services(session, target, std::move(request)));
  const auto answer = json::parse(response.body);
  if (response.status / 100 == 2) {
    return answer.ok() ? *answer : Json();
  }
  const ErrorCode code = response.status == 404       ? ErrorCode::not_found
                         : response.status == 409     ? ErrorCode::already_exists
                         : response.status / 100 == 4 ? ErrorCode::invalid_argument
                                                      : ErrorCode::internal;
  return Error{code, message_of(response, body)};
}

const Json& newest_run(const Json& job) {
  static const Json none;
  const Json* newest = &none;
  for (const char* list : {"failed", "succeeded", "runs"}) {
    for (const Json& run : job[list].items()) {
      if (newest->is_null() || run["created_ms"].as_int() > (*newest)["created_ms"].as_int()) {
        newest = &run;
      }
    }
  }
  return *newest;
}

Launch last_launch(Session& session, const Target& target, const std::string& job) {
  const auto found = find_job(session, target, job);
  Launch last;
  std::int64_t created = -1;
  for (const char* list : {"failed", "succeeded", "runs"}) {
    for (const Json& run : found.ok() ? (*found)[list].items() : Json::Array()) {
      const auto& tasks = run["tasks"].items();
      if (!tasks.empty() && run["created_ms"].as_int() > created) {
        created = run["created_ms"].as_int();
        last = Launch{std::string(tasks.back()["id"].as_string()),
                      std::string(tasks.back()["agent_id"].as_string())};
      }
    }
  }
  return last;
}

}  // namespace synod::cli
