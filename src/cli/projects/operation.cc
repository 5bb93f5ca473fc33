#include "cli/projects/operation.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/apps/unreachable_tasks.h"
#include "cli/client/waiting.h"
#include "cli/projects/survey.h"
#include "orchestration/controllers/projects/controller.h"
#include "orchestration/controllers/projects/core/operation_json.h"
#include "platform/http/printable.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"

namespace synod::cli {

Result<http::Response> ProjectOperation::call(projects::Call call) {
  return call_services(session_, target_, projects::http_request_of(std::move(call)));
}

Status ProjectOperation::take(const Result<http::Response>& response) {
  if (!response || response->status / 100 != 2) {
    return response ? Error{ErrorCode::refused, message_of(*response)} : response.error();
  }
  SYNOD_TRY_ASSIGN(view_, json::parse(response->body));
  return {};
}

Status ProjectOperation::run(const projects::Request& request,
                             decltype(projects::Call::query) query) {
  const auto response = call({"POST", "/synod/v1/projects/operations", std::move(query),
                              json::to_string(to_json(request))});
  const bool is_denied = !response && response.error().code == ErrorCode::permission_denied;
  // Whoever may change only some of the project's apps may still stop and start these.
  if (is_denied && request.deploy.empty() && request.remove.empty() && request.secrets.empty() &&
      !request.prunes && request.pause_seconds == 0) {
    projects::Projects none;
    SYNOD_TRY_ASSIGN(const auto apps, list_apps(session_, target_));
    SYNOD_TRY_ASSIGN(local_, projects::begin(request, apps, &none));
    view_ = view_of(*local_);
  } else {
    SYNOD_TRY(take(response));
  }
  Status outcome = follow(false);
  std::vector<std::string> names(request.remove.begin(), request.remove.end());
  names.append_range(request.stop);
  if (!names.empty()) {
    std::ranges::for_each(names, [](std::string& id) { id.erase(0, 1); });
    if (outcome && request.remove.empty() && request.pause_seconds == 0) {
      return check_tasks_have_stopped(session_, target_, names);
    }
    warn_of_unreachable_tasks(session_, target_, names);
  }
  return outcome;
}

Status ProjectOperation::submit(const projects::Request& request) {
  return take(
      call({"POST", "/synod/v1/projects/operations", {}, json::to_string(to_json(request))}));
}

Status ProjectOperation::cancel() {
  return take(
      call({"DELETE", "/synod/v1/projects/operations/" + std::string(view()["id"].as_string())}));
}

bool ProjectOperation::is_paused() const {
  return view()["step"].as_string() == "pause" && view()["failure"].as_string().empty();
}

Status ProjectOperation::check_still_paused() {
  SYNOD_TRY(take(
      call({"GET", "/synod/v1/projects/operations/" + std::string(view()["id"].as_string())})));
  return is_paused()
             ? Status()
             : Error{ErrorCode::busy,
                     "its services were started while their files were copied; repeat the command"};
}

Status ProjectOperation::follow(bool past_deployment) {
  const std::string route =
      "/synod/v1/projects/operations/" + std::string(view()["id"].as_string());
  for (Waiting waiting(session_, limit_);;) {
    for (; printed_ < view()["notes"].items().size() && !is_quiet_; waiting.moved()) {
      stdio::println(" {}", view()["notes"].items()[printed_++].as_string());
      std::fflush(stdout);
    }
    const std::string state(view()["state"].as_string());
    const std::string object(view()["object"].as_string());
    if (is_paused() || (!past_deployment && !view()["deployment"].as_string().empty())) {
      return {};
    }
    if (state != "running") {
      return state == "failed"
                 ? Error{ErrorCode::io, http::printable(view()["failure"].as_string())}
                 : Status();
    }
    const json::Value& wait = view()["wait"];
    const bool stops = view()["step"].as_string() == "await_deletion";
    const bool waits = stops || !wait.is_null();
    waiting.tell(object, stops ? "stopping" : wait["reason"].as_string(),
                 stops ? "its containers are stopping" : std::string(wait["message"].as_string()));
    const Duration pause =
        std::clamp(waiting.elapsed() / 4, Duration::millis(3), Duration::millis(100));
    if (!(waits ? waiting.goes_on() : session_.wait(pause))) {
      if (!session_.interrupted()) {
        return Error{
            ErrorCode::timed_out,
            object + (stops ? " is still stopping: " : " is not ready: ") + waiting.how_it_ended()};
      }
      const bool has_ended = local_ || cancel();
      return Error{ErrorCode::closed,
                   has_ended ? "interrupted" : "interrupted; the cluster carries on"};
    }
    // A change of leader does not end it.
    if (Status read = local_ ? advance_here(*local_) : take(call({"GET", route}));
        !read && !session_.interrupted() &&
        !(waits && read.error().code == ErrorCode::unreachable)) {
      return read;
    }
  }
}

Status ProjectOperation::advance_here(projects::Operation& operation) {
  SYNOD_TRY_ASSIGN(const http::Response response, call(next_call(operation)));
  projects::Projects none;
  const auto body =
      json::parse(response.body, {.size_bytes_max = SIZE_MAX, .values_max = SIZE_MAX});
  projects::advance(&operation, &none, response.status, body ? *body : json::Value());
  view_ = view_of(operation);
  return {};
}

Result<int> run_operation(Session& session, const Target& target, const projects::Request& request,
                          Duration limit) {
  const bool is_empty = request.remove.empty() && request.stop.empty() && request.start.empty() &&
                        request.restart.empty();
  const Status done = is_empty ? Status() : ProjectOperation(session, target, limit).run(request);
  if (session.interrupted()) {
    return exit_interrupted;
  }
  return done ? Result<int>(exit_success) : done.error();
}

}  // namespace synod::cli
