#include "cli/client/job_client.h"

#include <fmt/format.h>

#include "platform/http/message.h"
#include "server/calls/services_client.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

using Json = json::Value;

Result<Json> query_jobs(Session& session, const Target& target, const std::string& query) {
  http::Request request;
  request.target = "/synod/v1/jobs" + query;
  SYNOD_TRY_ASSIGN(const http::Response response,
                   call_services(session, target, std::move(request)));
  if (response.status != 200) {
    return Error{ErrorCode::unreachable, "the scheduler returned " +
                                             std::to_string(response.status) + ": " +
                                             response.body.substr(0, 200)};
  }
  return json::parse(response.body, {.size_bytes_max = 64 << 20, .values_max = SIZE_MAX});
}

}  // namespace

Result<Json> ask_jobs(Session& session, const Target& target, const std::string& job) {
  return query_jobs(session, target, job.empty() ? "" : "?job=" + http::percent_encode(job));
}

Json job_problems(Session& session, const Target& target) {
  const Json answer = query_jobs(session, target, "?problems=true").value_or({});
  Json problems = Json::array();
  for (const Json& job : answer["jobs"].items()) {
    if (Json problem = job["problem"]; problem.is_object()) {
      problems.push(problem.set("job", job["job"]["id"]));
    }
  }
  return problems;
}

std::string job_problem_lines(const Json& problems, std::int64_t now_ms) {
  constexpr std::size_t listed_max = 5;
  const Json::Array& all = problems.items();
  std::string lines;
  for (std::size_t i = 0; i < std::min(all.size(), listed_max); ++i) {
    const std::string_view state = all[i]["state"].as_string();
    lines += fmt::format(" job      {}: {}{} {} ago: {}\n", all[i]["job"].as_string(), state,
                         state == "Blocked" ? " by a run started" : "",
                         age_in_words(now_ms - all[i]["since_ms"].as_int()),
                         all[i]["message"].as_string());
  }
  return all.size() <= listed_max
             ? lines
             : lines + as_typed(fmt::format("          {} more: synod job ls\n",
                                            all.size() - listed_max));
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
    return answer ? *answer : Json();
  }
  const ErrorCode code = response.status == 404       ? ErrorCode::not_found
                         : response.status == 409     ? ErrorCode::already_exists
                         : response.status / 100 == 4 ? ErrorCode::invalid_argument
                                                      : ErrorCode::internal;
  return Error{code, message_of(response, body)};
}

Result<Json> put_job(Session& session, const Target& target, const std::string& id,
                     const Json& job) {
  const std::string path = "/v0/scheduled-jobs";
  const std::string own = path + "/" + http::percent_encode(id) + "?keepPause=true";
  auto changed = change_jobs(session, target, "PUT", own, job);
  if (changed || changed.error().code != ErrorCode::not_found) {
    return changed;
  }
  auto created = change_jobs(session, target, "POST", path, job);
  // Somebody else, or a repetition of that request, may have come first.
  return !created && created.error().code == ErrorCode::already_exists &&
                 find_job(session, target, id)
             ? change_jobs(session, target, "PUT", own, job)
             : created;
}

Result<Json> start_run(Session& session, const Target& target, const std::string& id,
                       const Json& body) {
  const std::string path = "/v1/jobs/" + http::percent_encode(id) + "/runs";
  return change_jobs(session, target, "PUT", path, body);
}

Status enable_schedule(Session& session, const Target& target, const std::string& id,
                       bool is_enabled) {
  SYNOD_TRY_ASSIGN(const Json job, find_job(session, target, id));
  if (job["job"]["schedules"].items().empty()) {
    return Error{ErrorCode::invalid_argument, id + " has no schedule"};
  }
  Json schedule = job["job"]["schedules"].items().front();
  const std::string path = fmt::format("/v1/jobs/{}/schedules/{}", http::percent_encode(id),
                                       http::percent_encode(schedule["id"].as_string()));
  const auto changed =
      change_jobs(session, target, "PUT", path, schedule.set("enabled", is_enabled));
  return changed ? Status() : changed.error();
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
    for (const Json& run : found ? (*found)[list].items() : Json::Array()) {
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
