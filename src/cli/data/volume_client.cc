#include "cli/data/volume_client.h"

#include <fmt/format.h>

#include <cstdio>
#include <set>

#include "cli/client/waiting.h"
#include "server/calls/services_client.h"
#include "server/config/escaped_output.h"
#include "server/config/typed.h"

namespace synod::cli {
namespace {

// An agent may flush, measure or delete a large volume before it answers.
constexpr Duration volume_call_timeout = Duration::seconds(1800);
constexpr Duration stall_time_max = Duration::seconds(280);  // the scheduler waits 20 s more
constexpr char operations_route[] = "/synod/v1/volume-operations";
constexpr char stored_volumes_route[] = "/synod/v1/stored-volumes";

Error failure_of(const json::Value& failure) {
  const std::string_view kind = failure["kind"].as_string();
  return {kind == "usage"         ? ErrorCode::invalid_argument
          : kind == "unavailable" ? ErrorCode::unreachable
          : kind == "later"       ? ErrorCode::already_exists
          : kind == "no_room"     ? ErrorCode::full
                                  : ErrorCode::io,
          std::string(failure["message"].as_string())};
}

Result<Bytes> call_volumes(Session& session, const Target& target, const char* method,
                           const std::string& route, Bytes body = {},
                           Duration timeout = volume_call_timeout) {
  http::Request request;
  request.method = method;
  request.target = route;
  request.headers.set("content-type",
                      route == operations_route ? "application/json" : "application/octet-stream");
  request.body = std::move(body);
  SYNOD_TRY_ASSIGN(http::Response answer,
                   call_services(session, target, std::move(request), timeout));
  if (answer.status == 200) {
    return std::move(answer.body);
  }
  const json::Value failure = json::parse(answer.body).value_or({});
  return !failure["kind"].is_null() ? failure_of(failure)
                                    : Error{ErrorCode::io, message_of(answer)};
}

Result<json::Value> as_json(const Result<Bytes>& answer) {
  return answer ? json::parse(*answer, {.size_bytes_max = answer->size(), .values_max = SIZE_MAX})
                : answer.error();
}

// "db", or "db.2" if its other instances keep running.
std::string stopped_by(const json::Value& operation) {
  std::set<std::int64_t> instances;
  for (const json::Value& part : operation["parts"].items()) {
    instances.insert(part["instance"].as_int());
  }
  const bool is_one = operation["suspends"].as_bool() && instances.size() == 1 &&
                      operation["instances"].as_int() > 1;
  return std::string(operation["app"].as_string()) +
         (is_one ? "." + std::to_string(*instances.begin()) : "");
}

void print_step(const std::string& line) {
  stdio::println(" {}", as_typed(line));
  std::fflush(stdout);
}

}  // namespace

Result<json::Value> read_from_scheduler(Session& session, const Target& target,
                                        const std::string& route) {
  return as_json(call_volumes(session, target, "GET", route, {}, Duration::seconds(5)));
}

Result<json::Value> list_stored_volumes(Session& session, const Target& target,
                                        const std::string& app, bool measures) {
  return as_json(call_volumes(session, target, "GET",
                              fmt::format("{}?app={}&sizes={}", stored_volumes_route,
                                          http::percent_encode(app), measures)));
}

Result<json::Value> list_backup_targets(Session& session, const Target& target,
                                        const std::string& around) {
  return as_json(call_volumes(session, target, "GET",
                              fmt::format("{}?sizes=false&targets=true&around={}",
                                          stored_volumes_route, http::percent_encode(around))));
}

Result<json::Value> list_volume_operations(Session& session, const Target& target) {
  return as_json(call_volumes(session, target, "GET", operations_route));
}

Result<json::Value> remove_stored_volume(Session& session, const Target& target,
                                         const std::string& agent_id, const std::string& path,
                                         const std::string& group, bool is_dry) {
  return as_json(
      call_volumes(session, target, "DELETE",
                   fmt::format("{}?agent_id={}&volume={}&group={}&dryRun={}", stored_volumes_route,
                               http::percent_encode(agent_id), http::percent_encode(path),
                               http::percent_encode(group), is_dry)));
}

std::string VolumeOperation::route() const {
  return fmt::format("{}/{}", operations_route, state_["id"].as_string());
}

Status VolumeOperation::begin(const json::Value& request) {
  SYNOD_TRY_ASSIGN(state_, as_json(call_volumes(session_, target_, "POST", operations_route,
                                                json::to_string(request))));
  pieces_ = 0;
  return {};
}

Status VolumeOperation::refresh() {
  SYNOD_TRY_ASSIGN(
      state_, as_json(call_volumes(session_, target_, "GET", route(), {}, Duration::seconds(5))));
  return {};
}

Status VolumeOperation::await(const std::string& step) {
  const std::string app(state_[state_["target"].is_null() ? "app" : "target"].as_string());
  Waiting waiting(session_, limit_);
  do {
    const std::string_view now = state_["step"].as_string();
    if (now != "uploading" && state_["stops"].as_bool() && state_["instances"].as_int() != 0 &&
        !std::exchange(has_told_of_stop_, true)) {
      print_step("stopping " + stopped_by(state_));
    }
    if (now == step || now == "done") {
      return state_["failure"].is_null() ? Status() : failure_of(state_["failure"]);
    }
    if (const std::string wait(state_["waits_for"].as_string()); !wait.empty()) {
      waiting.tell(app, wait, wait);
    } else if (now == "stopping") {
      waiting.tell(app, "stopping", "its tasks may use their whole grace period");
    } else {
      waiting.moved();
    }
    // A change of leader does not end the operation.
    if (const Status read = refresh(); !read && read.error().code != ErrorCode::unreachable) {
      return read;
    }
    // The limit is for the app, not for the copy.
  } while (state_["step"].as_string() == "stopping" ? waiting.goes_on()
                                                    : session_.wait(Duration::millis(50)));
  return Error{
      session_.interrupted() ? ErrorCode::closed : ErrorCode::timed_out,
      session_.interrupted() ? "interrupted" : app + " has not stopped: " + waiting.how_it_ended()};
}

bool VolumeOperation::has_stalled() const {
  const bool has_stopped_apps = (state_["stops"].as_bool() && state_["instances"].as_int() != 0) ||
                                !state_["others"].items().empty();
  return state_["step"].as_string() == "copying" && has_stopped_apps && pieces_ != 0 &&
         session_.lane().now() - progressed_at_ > stall_time_max;
}

void VolumeOperation::note_progress() {
  if (!has_stalled()) {
    progressed_at_ = session_.lane().now();
  }
}

void VolumeOperation::keep_alive() {
  if (!state_.is_null() && !has_stalled() &&
      session_.lane().now() - touched_at_ > Duration::seconds(3)) {
    static_cast<void>(
        call_volumes(session_, target_, "GET", route(), {}, Duration::seconds(5)).has_value());
    touched_at_ = session_.lane().now();
  }
}

Result<Bytes> VolumeOperation::exchange(Bytes piece) {
  const bool is_late = has_stalled();
  Result<Bytes> answer = call_volumes(
      session_, target_, "POST", fmt::format("{}?piece={}", route(), pieces_++), std::move(piece));
  progressed_at_ = session_.lane().now();
  return answer || !is_late
             ? std::move(answer)
             : Error{ErrorCode::io, "writing the backup has stalled, so the app was started again"};
}

// Of an app that was not stopped, only the changed instances are waited for.
Status VolumeOperation::wait_until_running(const std::string& name, std::int64_t instances,
                                           const std::string& instance) {
  const std::int64_t wanted = instance.empty()                    ? instances
                              : std::stoll(instance) <= instances ? 1
                                                                  : 0;
  Waiting waiting(session_, limit_);
  do {
    SYNOD_TRY_ASSIGN(const json::Value app, find_app(session_, target_, name));
    const bool may_stay_failed =
        state_["kind"].as_string() == "backup" || app["restart_policy"].as_string() == "never";
    std::int64_t running = 0;
    for (const json::Value& task : app["tasks"].items()) {
      const bool counts = instance.empty() || task["name"].as_string() == name + "." + instance;
      const std::string_view phase = task["phase"].as_string();
      // A global app wants no instance on a drained node, whatever its number is.
      const bool is_unwanted = !instance.empty() && app["global"].as_bool() && phase == "resting";
      running += counts && (phase == "running" || phase == "finished" || is_unwanted ||
                            (phase == "failed" && may_stay_failed))
                     ? 1
                     : 0;
      if (counts && task["phase"].as_string() == "restarting" && task["failures"].as_int() > 1) {
        return Error{ErrorCode::io, fmt::format("{} fails to start: synod explain {}",
                                                task["name"].as_string(), name)};
      }
    }
    if (running >= wanted) {
      print_step(fmt::format("{} is running {}/{}", name, app["running"].as_int(), instances));
      return {};
    }
    if (waiting.is_due("start")) {
      const std::string why = why_waiting(session_, target_, app);
      waiting.tell(name, "start", why.empty() ? "it is starting" : why);
    }
  } while (waiting.goes_on());
  return Error{ErrorCode::timed_out, fmt::format("{0} is not running yet ({1}): synod explain {0}",
                                                 name, waiting.how_it_ended())};
}

Status VolumeOperation::finish(const Status& outcome, const std::string& instance) {
  const Status ended = outcome ? await("done") : outcome;
  if (!ended && !state_.is_null()) {
    const auto cancelled =
        call_volumes(session_, target_, "DELETE", route(), {}, Duration::seconds(5));
    if (!cancelled) {
      print_step("the app scheduler ends the operation by itself: " + cancelled.error().message);
    } else if (!session_.interrupted()) {
      static_cast<void>(
          await("done").has_value());  // so that the app is wanted again when we return
    }
  }
  SYNOD_TRY(ended);
  for (const json::Value& note : state_["notes"].items()) {
    print_step(std::string(note.as_string()));
  }
  const bool has_changed = state_["stops"].as_bool() || !state_["after"].items().empty();
  if (const std::int64_t count = state_["instances"].as_int(); has_changed && count != 0) {
    SYNOD_TRY(wait_until_running(std::string(state_["app"].as_string()), count, instance));
  }
  for (const json::Value& other : state_["others"].items()) {
    const std::string name(other["app"].as_string());
    if (const std::int64_t count =
            find_app(session_, target_, name).value_or({})["instances"].as_int();
        count != 0) {
      SYNOD_TRY(wait_until_running(name, count, std::to_string(other["instance"].as_int())));
    }
  }
  return {};
}

}  // namespace synod::cli
