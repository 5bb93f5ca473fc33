#include "orchestration/controllers/projects/core/lifecycle.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "orchestration/services/view/instances.h"

namespace synod::projects {
namespace {

namespace view = services::view;

// Removes those that no other depends on from `apps`, and returns their names.
std::vector<std::string> take_unneeded(json::Value::Array* apps) {
  std::set<std::string> needed;
  for (const json::Value& app : *apps) {
    for (const json::Value& other : app["dependencies"].items()) {
      needed.emplace((other.is_string() ? other : other["id"]).as_string());
    }
  }
  const auto is_needed = [&needed](const json::Value& app) {
    return needed.contains(std::string(app["id"].as_string()));
  };
  if (std::ranges::all_of(*apps, is_needed)) {
    needed.clear();
  }
  std::vector<std::string> names;
  for (const json::Value& app : *apps) {
    if (!is_needed(app)) {
      names.emplace_back(app["id"].as_string().substr(1));
    }
  }
  std::erase_if(*apps, std::not_fn(is_needed));
  return names;
}

std::string app_of(const Step& step) {
  return step.kind == Step::Kind::await_instance ? step.object.substr(0, step.object.rfind('.'))
                                                 : step.object;
}

// Null if it has been deleted.
json::Value entry_in(const json::Value& listing, const std::string& name) {
  for (const json::Value& app : listing["apps"].items()) {
    if (app["name"].as_string() == name) {
      return app;
    }
  }
  return {};
}

// One that cannot be stopped does not keep the others running, nor the reverse after a pause.
void fail_step(const Step& step, const std::string& why, Operation* operation) {
  const std::string failure =
      (operation->failure.empty() ? "" : operation->failure + "; ") + app_of(step) + ": " + why;
  if (step.kind != Step::Kind::stop_app && step.kind != Step::Kind::await_stop &&
      operation->request.pause_seconds == 0) {
    return abort(operation, failure);
  }
  operation->failure = failure;
  std::erase_if(operation->steps, [&step](const Step& other) {
    return other.kind == Step::Kind::await_stop && other.object == step.object;
  });
}

std::string words_of_refusal(const json::Value& body) {
  std::string words(body["message"].as_string());
  for (const json::Value& detail : body["details"].items()) {
    for (const json::Value& error : detail["errors"].items()) {
      words += fmt::format(": {}", error.as_string());
    }
  }
  return words;
}

// A global app has no count. Its request has the constraints that it starts with after the pause.
json::Value fields_that_stop(const Request& request, const std::string& name) {
  return request.pause_seconds != 0 && request.changes["/" + name]["constraints"].is_array()
             ? json::Value::object({{"constraints", constraints_of_pause()}})
             : json::Value::object({{"instances", 0}});
}

// Decided only now, because an instance may have exited while its dependencies started.
void choose_start(const std::string& name, const json::Value& app, Operation* operation) {
  using enum Step::Kind;
  Request& request = operation->request;
  const std::int64_t count = app["instances"].as_int();
  const std::int64_t before = count == 0 ? view::instances_before(app) : count;
  json::Value fields = json::Value::object();
  std::int64_t wanted = before;
  const bool is_global = app["global"].as_bool();
  for (const auto& [field, value] : request.changes["/" + name].members()) {
    if (field != "instances") {
      fields.set(field, value);
    } else if (!is_global) {
      wanted = value.as_int(before);
    }
  }
  const bool is_edited = !fields.members().empty();
  // A stopped or edited app starts all its instances with the change.
  const bool keeps_instances = count != 0 && wanted != 0 && !is_edited;
  std::vector<Step> steps;
  if (keeps_instances && (request.restart.contains("/" + name) || view::have_all_exited(app))) {
    steps = {{restart_app, name}, {await_start, name}};  // unlike a retry, it checks conditions
  } else if (const Names down = view::instances_down(app); keeps_instances && !down.empty()) {
    steps = {{retry_app, name}};
    for (const std::string& instance : down) {
      steps.push_back({await_instance, instance});
    }
  }
  const bool scales = wanted != count && !(is_edited && is_global);
  if (scales || (is_edited && (wanted != 0 || is_global))) {
    request.changes.set("/" + name, scales ? fields.set("instances", wanted) : fields);
    steps.insert(steps.end(), {{change_app, name}, {await_start, name}});
  }
  // After a pause, one that cannot run must not keep the others stopped. The scheduler still checks
  // their conditions.
  if (request.pause_seconds != 0) {
    std::erase_if(steps, [](const Step& one) {
      return one.kind == await_start || one.kind == await_instance;
    });
  }
  if (steps.empty() && count != 0) {
    operation->notes.push_back(fmt::format("{} is not stopped: {} desired, {} running", name, count,
                                           app["running"].as_int()));
  }
  operation->steps.insert(operation->steps.begin(), steps.begin(), steps.end());
}

// The scheduler keeps trying until the deadline, but only a rollback is worth waiting for.
Result<bool> has_succeeded(const json::Value& deployment) {
  const std::string_view state = deployment["state"].as_string();
  const json::Value::Array& apps = deployment["apps"].items();
  const json::Value app = apps.empty() ? json::Value() : apps.front();
  const json::Value& failure = app["failure"];
  std::string why;
  if (state == "failed" || state == "rolled_back") {
    why = fmt::format("deployment {} ({}): {}", state == "failed" ? state : "rolled back",
                      deployment["reason"].as_string(), deployment["message"].as_string());
  } else if (state == "succeeded" || failure.is_null() || app["auto_revert"].as_bool() ||
             app["retries"].as_bool()) {
    return state == "succeeded" || state == "paused";
  }
  if (!failure.is_null() && !why.ends_with(failure["message"].as_string())) {
    why += fmt::format("{}{} failed: {}", why.empty() ? "" : "; ", failure["instance"].as_string(),
                       failure["message"].as_string());
  }
  if (const std::string_view line = failure["last_line"].as_string(); !line.empty()) {
    why += fmt::format("; last log line: {}", line);
  }
  return Error{ErrorCode::internal, why};
}

// Of a step's answer with status 2xx or 404. False: it is to be asked again.
Result<bool> is_done(const Step& step, bool is_gone, const json::Value& body) {
  using enum Step::Kind;
  const json::Value app = entry_in(body, app_of(step));
  const Error deleted{ErrorCode::not_found, "it has been deleted"};
  switch (step.kind) {
    case check_ended:
      return app.is_null() || view::has_ended(app)
                 ? Result<bool>(true)
                 : Error{ErrorCode::busy, "it was started meanwhile; nothing was removed"};
    case await_stop: return is_gone ? true : has_succeeded(body);
    case await_start: return is_gone ? deleted : has_succeeded(body);
    case start_app: return app.is_null() ? deleted : Result<bool>(true);
    case await_instance: return app.is_null() ? deleted : view::have_started(app, {step.object});
    case change_app:
    case restart_app: return is_gone ? deleted : Result<bool>(true);
    default: return true;
  }
}

void conclude(const Step& step, bool is_gone, const json::Value& body, Operation* operation) {
  using enum Step::Kind;
  std::deque<Step>& steps = operation->steps;
  const std::string id = "/" + step.object;
  if (step.kind == start_app) {
    choose_start(step.object, entry_in(body, step.object), operation);
  } else if (step.kind == stop_app || step.kind == change_app || step.kind == restart_app) {
    if (const auto awaits = std::ranges::find(steps, step.object, &Step::object);
        awaits != steps.end()) {
      awaits->detail = is_gone ? "none" : body["deploymentId"].as_string();
    }
  } else if (step.kind == await_stop || step.kind == await_start || step.kind == await_instance) {
    const bool is_stopped =
        step.kind == await_stop || operation->request.changes[id]["instances"].as_int(-1) == 0;
    operation->notes.push_back(step.object + (is_stopped ? " is stopped"
                                              : operation->request.restart.contains(id)
                                                  ? " was restarted"
                                                  : " was started"));
  }
}

}  // namespace

std::vector<std::vector<std::string>> dependents_first(json::Value::Array apps, const Names& ids) {
  // The others still tell of the order: a may depend on c through b.
  std::vector<std::vector<std::string>> rounds;
  while (!ids.empty() && !apps.empty()) {
    std::erase_if(rounds.emplace_back(take_unneeded(&apps)),
                  [&ids](const std::string& name) { return !ids.contains("/" + name); });
  }
  return rounds;
}

json::Value constraints_of_pause() {
  return json::Value::array().push(
      json::Value::array().push("hostname").push("IS").push("paused-by-compose-up.invalid"));
}

bool names_in_lifecycle(const Request& request, const std::string& id) {
  return request.stop.contains(id) || request.start.contains(id) || request.restart.contains(id);
}

std::map<std::string, std::string> query_of_change(const Request& request) {
  std::map<std::string, std::string> query = {{"force", "true"}};
  if (request.grace_seconds >= 0) {
    query["gracePeriodSeconds"] = std::to_string(request.grace_seconds);
  }
  return query;
}

void add_lifecycle_steps(const json::Value::Array& apps, Operation* operation) {
  const Request& request = operation->request;
  if (request.suspends && !request.stop.empty()) {
    operation->steps.push_back({Step::Kind::suspend, request.stop.begin()->substr(1)});
  }
  for (const auto& names : dependents_first(apps, request.suspends ? Names() : request.stop)) {
    for (const Step::Kind kind : {Step::Kind::stop_app, Step::Kind::await_stop}) {
      for (const std::string& name : names) {
        operation->steps.push_back({kind, name});
      }
    }
  }
  if (request.pause_seconds != 0 && !request.stop.empty()) {
    operation->steps.push_back({Step::Kind::pause, request.stop.begin()->substr(1)});
  }
  Names started = request.start;
  started.insert(request.restart.begin(), request.restart.end());
  const auto rounds = dependents_first(apps, started);
  for (auto round = rounds.rbegin(); round != rounds.rend(); ++round) {
    for (const std::string& name : *round) {
      operation->steps.push_back({Step::Kind::start_app, name});
      started.erase("/" + name);
    }
  }
  if (!started.empty()) {
    abort(operation, started.begin()->substr(1) + ": it has been deleted");
  }
}

void inherit_starts(const Operation& earlier, Request* later) {
  if (later->pause_seconds == 0 || later->suspends || earlier.request.project != later->project ||
      !std::ranges::contains(earlier.steps, Step::Kind::pause, &Step::kind)) {
    return;
  }
  for (const std::string& id : earlier.request.start) {
    if (later->stop.contains(id)) {
      later->start.insert(id);
      if (const json::Value& fields = earlier.request.changes[id]; fields.is_object()) {
        later->changes.set(id, fields);
      }
    }
  }
}

Call lifecycle_call(const Operation& operation) {
  using enum Step::Kind;
  const Request& request = operation.request;
  const Step& step = operation.steps.front();
  const std::string route = "/v2/apps/" + step.object;
  auto query = query_of_change(request);
  if (request.restart.contains("/" + step.object)) {  // Docker's `restart` checks none
    query["ignoreConditions"] = "true";
  }
  switch (step.kind) {
    case stop_app:
      return {"PATCH", route, query, json::to_string(fields_that_stop(request, step.object))};
    case change_app:
      return {"PATCH", route, query, json::to_string(request.changes["/" + step.object])};
    case restart_app: return {"POST", route + "/restart", query};
    case retry_app: return {"DELETE", "/v2/queue/" + step.object + "/delay", {{"exited", "true"}}};
    case await_stop:
    case await_start: return {"GET", "/synod/v1/deployments/" + step.detail};
    default: return {"GET", "/synod/v1/services", {{"app", app_of(step)}}};
  }
}

bool advance_lifecycle(Operation* operation, int status, const json::Value& body) {
  const Step step = operation->steps.front();
  const bool is_gone = status == 404;
  const Result<bool> done = status / 100 == 2 || is_gone
                                ? is_done(step, is_gone, body)
                                : Error{ErrorCode::refused, words_of_refusal(body)};
  if (done && !*done) {
    const json::Value status_of = step.kind == Step::Kind::await_instance
                                      ? json::Value(entry_in(body, app_of(step))["status"])
                                      : body;
    operation->wait =
        json::Value::object({{"reason", status_of["reason"]}, {"message", status_of["message"]}});
    return false;
  }
  operation->wait = {};
  operation->steps.pop_front();
  if (done) {
    conclude(step, is_gone, body, operation);
  } else {
    fail_step(step, done.error().message, operation);
  }
  return true;
}

bool is_overruled(const Step& step, const Request& later) {
  using enum Step::Kind;
  const std::string id = "/" + app_of(step);
  const bool is_deployed = std::ranges::any_of(
      later.deploy, [&id](const json::Value& app) { return app["id"].as_string() == id; });
  if (step.kind == stop_app || step.kind == await_stop) {
    return is_deployed || later.start.contains(id) || later.restart.contains(id);
  }
  // Its `changes` would undo those of a deployment.
  return step.kind >= start_app &&
         (later.stop.contains(id) || later.remove.contains(id) ||
          (is_deployed && (step.kind == start_app || step.kind == change_app)));
}

}  // namespace synod::projects
