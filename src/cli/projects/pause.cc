#include "cli/projects/pause.h"

#include <algorithm>

#include "cli/client/waiting.h"
#include "cli/projects/survey.h"
#include "server/calls/services_client.h"

namespace synod::cli {
namespace {

constexpr Duration launch_wait_max = Duration::seconds(10);
// A service waits up to two minutes for a dependency that is starting too.
constexpr Duration dependency_wait_max = Duration::seconds(150);

// One that fails counts, because the new version may be what the new files need.
bool has_been_started(const json::Value& task) {
  const std::string_view phase = task["phase"].as_string();
  return phase == "running" || phase == "restarting" || phase == "failed" || phase == "finished";
}

}  // namespace

Status Pause::take_over(const projects::Key& project, const json::Value::Array& apps,
                        const compose::Translation& next, projects::Names* ids) {
  std::map<std::string, std::int64_t> absent;
  for (const json::Value& app : apps) {
    const auto is_it = [&app](const compose::ServiceApp& one) {
      return one.app["id"] == app["id"];
    };
    if (app["tasksRunning"].as_int() < app["instances"].as_int() &&
        std::ranges::any_of(next.apps, is_it)) {
      absent[std::string(app["id"].as_string())] = app["instances"].as_int();
    }
  }
  if (absent.empty()) {
    return {};
  }
  SYNOD_TRY_ASSIGN(const json::Value listed,
                   ask_scheduler(session_, target_, "GET", "/synod/v1/operations"));
  if (std::ranges::any_of(listed["operations"].items(), [&project](const json::Value& one) {
        const std::string_view step = one["step"].as_string();
        return one["path"].as_string() == project.group && (step == "suspend" || step == "pause");
      })) {
    for (const auto& [id, count] : absent) {
      ids->insert(id);
      running_before_[id.substr(1)] = count;
    }
  }
  return {};
}

Status Pause::begin(const projects::Key& project, const json::Value::Array& apps,
                    const projects::Names& ids, bool suspends, Duration length) {
  request_ = {
      .project = project, .stop = ids, .pause_seconds = length.seconds(), .suspends = suspends};
  for (const json::Value& app : apps) {
    const std::string id(app["id"].as_string());
    if (!ids.contains(id)) {
      continue;
    }
    if (suspends) {
      running_before_.try_emplace(id.substr(1), app["tasksRunning"].as_int());
    } else if (app["mode"].as_string() == "global") {
      request_.start.insert(id);
      request_.changes.set(id, json::Value::object({{"constraints", app["constraints"].items()}}));
    } else if (app["instances"].as_int() != 0) {
      request_.start.insert(id);
    }
  }
  return operation_.run(request_);
}

Status Pause::check_lasts() {
  return request_.stop.empty() ? Status() : operation_.check_still_paused();
}

std::string Pause::id() const {
  return has_ended_ ? "" : std::string(operation_.view()["id"].as_string());
}

Status Pause::end() {
  if (request_.stop.empty() || has_ended_) {
    return {};
  }
  SYNOD_TRY(request_.suspends ? operation_.cancel()
                              : operation_.submit({.project = request_.project,
                                                   .start = request_.start,
                                                   .changes = request_.changes,
                                                   .pause_seconds = 1}));
  has_ended_ = true;
  return {};
}

Status Pause::await_restart(Duration limit, bool ignores_dependencies) {
  const Duration patience = ignores_dependencies ? launch_wait_max : dependency_wait_max;
  Waiting waiting(session_, limit);
  for (const auto& [name, count] : running_before_) {
    while (waiting.elapsed() < patience) {
      SYNOD_TRY_ASSIGN(const json::Value app, find_app(session_, target_, name));
      if (std::ranges::count_if(app["tasks"].items(), has_been_started) >=
          std::min(count, app["instances"].as_int())) {
        break;
      }
      waiting.tell(name, "start", "it is starting with its new files");
      if (!waiting.goes_on()) {
        return Error{session_.interrupted() ? ErrorCode::closed : ErrorCode::timed_out,
                     name + " has its new files, but does not run yet (" + waiting.how_it_ended() +
                         "). Nothing was deployed; repeat the command"};
      }
    }
  }
  return {};
}

}  // namespace synod::cli
