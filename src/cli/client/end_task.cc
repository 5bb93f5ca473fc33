#include "cli/client/end_task.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "orchestration/services/core/names.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr Duration gone_poll_interval = Duration::millis(100);
// Beyond any usual grace period; it may still end.
constexpr Duration gone_patience = Duration::seconds(30);

Result<Json> find_live(const ClusterView& view, const std::string& which) {
  std::vector<const Json*> found;
  for (const Json& task : view.json["tasks"].items()) {
    if (!is_live(task)) {
      continue;
    }
    if (task["id"].as_string() == which) {
      return task;
    }
    if (task["name"].as_string() == which) {
      found.push_back(&task);
    }
  }
  if (found.empty()) {
    return Error{ErrorCode::not_found, "no task \"" + which + "\" runs"};
  }
  if (found.size() > 1) {
    std::string ids;
    for (const Json* task : found) {
      ids += " " + std::string((*task)["id"].as_string());
    }
    return Error{ErrorCode::invalid_argument,
                 "several tasks are called \"" + which + "\"; name one by its id:" + ids};
  }
  return *found.front();
}

// Our scheduler knows what it wants in its place; other frameworks hear of the end by their master.
Result<http::Response> ask_for_end(Session& session, const Target& target, const Json& task) {
  const std::string id(task["id"].as_string());
  http::Request request;
  if (task["framework"].as_string() == "synod-services") {
    request.method = "DELETE";
    request.target =
        "/v2/apps/" + services::core::app_of_task(id) + "/tasks/" + http::percent_encode(id);
    return call_services(session, target, std::move(request));
  }
  request.method = "POST";
  request.target = "/synod/v1/kill";
  request.headers.set("content-type", "application/json");
  request.body = json::to_string(
      Json::object({{"framework_id", task["framework_id"].as_string()}, {"task_id", id}}));
  return call_master(session, target, std::move(request));
}

}  // namespace

bool is_live(const Json& task) {
  constexpr std::array<std::string_view, 4> live = {"TASK_STAGING", "TASK_STARTING", "TASK_RUNNING",
                                                    "TASK_KILLING"};
  return std::ranges::contains(live, task["state"].as_string());
}

int end_task(Session& session, const Target& target, const std::string& which) {
  const Instant started = session.lane().now();
  auto view = read_cluster_view(session, target);
  if (!view) {
    return fail("kill", view.error());
  }
  const auto task = find_live(*view, which);
  if (!task) {
    return fail("kill", task.error(), "synod ps");
  }
  const auto answer = ask_for_end(session, target, *task);
  if (!answer) {
    return fail("kill", answer.error());
  }
  if (answer->status / 100 != 2) {
    return fail("kill", denial_of(*answer, session.proof())
                            .value_or(Error{ErrorCode::refused, sentence_of(*answer)}));
  }
  const std::string id((*task)["id"].as_string());
  while (view && find_live(*view, id)) {
    if (session.lane().now() - started > gone_patience) {
      return fail("kill",
                  Error{ErrorCode::timed_out, id + " was told to stop and is still running"});
    }
    if (!session.wait(gone_poll_interval)) {
      return exit_failed;
    }
    view = read_cluster_view(session, target);
  }
  if (!view) {
    return fail("kill", view.error());
  }
  stdio::println(" {} killed   {}", id, span_in_words((session.lane().now() - started).millis()));
  return exit_success;
}

}  // namespace synod::cli
