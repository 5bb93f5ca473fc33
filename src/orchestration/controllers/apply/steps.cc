#include "orchestration/controllers/apply/steps.h"

#include <fmt/format.h>
#include <algorithm>

#include "network/routing/allow_lists.h"
#include "orchestration/services/apply/merge.h"
#include "orchestration/services/explain/idempotency.h"
#include "orchestration/services/explain/status_view.h"
#include "orchestration/services/marathon/author.h"

namespace synod::applies {
namespace {

using Json = json::Value;
using Phase = Rollout::Phase;

http::Request request_of(const Record& record, const char* method, const std::string& path,
                         const std::string& query = "") {
  http::Request request;
  request.method = method;
  request.path = "/synod/v1/" + path;
  request.target = query.empty() ? request.path : request.path + "?" + query;
  request.query = http::parse_query(query);
  request.headers = {{"Content-Type", "application/json"},
                     {services::author_header, record.author}};
  request.pass = access::Pass(record.caller, nullptr, 0);
  return request;
}

http::Request head_of_submission(const Record& record, std::size_t index) {
  const Step& step = record.apply.steps[index];
  http::Request request =
      step.kind == Kind::job     ? request_of(record, "PUT", "apply/jobs")
      : step.kind == Kind::route ? request_of(record, "PUT", "apply/routes")
      : step.kind == Kind::ensemble
          ? request_of(record, "PUT", "ensembles" + step.paths.front())
          : request_of(record, "PUT", "apply/apps",
                       fmt::format("force=true&canary={}&pull={}",
                                   http::percent_encode(record.canary), record.pulls));
  request.headers.set(services::idempotency_header, fmt::format("{}/{}", record.apply.id, index));
  return request;
}

// Also false while an earlier change is unfinished: to repeat an apply keeps its order.
bool is_unchanged(const services::core::Core::Entry& entry, const std::string& deployment) {
  namespace core = services::core;
  const core::App& app = entry.app;
  const auto is_change = [&](const core::AppDeployment& one) {
    return (one.started_ms == app.configured_ms || one.started_ms == app.scaled_ms) &&
           (one.id == deployment || one.state == core::DeploymentState::running);
  };
  const auto own =
      std::ranges::find(entry.status.deployments, deployment, &core::AppDeployment::id);
  if (own == entry.status.deployments.end()) {
    return false;
  }
  // A failed dependency has kept the last change from starting, so this apply deploys it.
  const bool is_resumed = own != entry.status.deployments.begin() &&
                          std::prev(own)->cause.reason == core::reasons::dependency_failed &&
                          entry.failed_dependency.empty();
  // After a later change, such as its rollback, the app no longer tells what this one did.
  return !is_resumed && app.changed_ms <= own->started_ms && !entry.removed && !app.completes &&
         !entry.waits() && (!entry.former || core::Core::is_relocating(entry)) &&
         std::ranges::none_of(entry.status.deployments, is_change);
}

Rollout rollout_of_app(const services::core::Core& core, const std::string& name,
                       const std::string& deployment) {
  const auto entry = core.apps().find(name);
  const Json part = entry == core.apps().end()
                        ? Json()
                        : services::deployment_part_view(entry->second, deployment);
  if (part.is_null()) {
    return {Phase::superseded, name + " was changed or deleted meanwhile"};
  }
  const std::string_view state = part["state"].as_string();
  const std::string message = fmt::format("{}: {}", name, part["message"].as_string());
  if (state == "failed" || state == "rolled_back") {
    return {part["reason"].as_string() == services::core::reasons::superseded ? Phase::superseded
                                                                              : Phase::failed,
            message};
  }
  const services::core::Health& health = entry->second.status.health;
  // An unchanged file succeeds at once, also between two crashes.
  if (state == "succeeded") {
    return health.state == services::core::HealthState::failed
               ? Rollout{Phase::failed, name + ": " + health.cause.message}
               : Rollout{Phase::succeeded};
  }
  if (const Json* failure = part.find("failure");
      failure != nullptr && health.cause.reason == services::core::reasons::crash_loop &&
      !part["auto_revert"].as_bool() && !part["retries"].as_bool()) {
    return {.message = fmt::format("{} failed repeatedly: {}", (*failure)["instance"].as_string(),
                                   (*failure)["message"].as_string()),
            .is_crash_looping = true};
  }
  return {state == "paused" ? Phase::paused : Phase::running, message};
}

Rollout rollout_of_unchanged(const services::core::Core& core, const std::string& name,
                             const std::string& deployment) {
  Rollout rollout = rollout_of_app(core, name, deployment);
  rollout.is_unchanged = true;
  rollout.is_crash_looping = false;
  if (rollout.phase == Phase::running) {
    using services::core::HealthState;
    const HealthState health = core.apps().at(name).status.health.state;
    rollout.phase = health == HealthState::failed    ? Phase::failed
                    : health == HealthState::healthy ? Phase::succeeded
                                                     : Phase::running;
  }
  return rollout;
}

// Names the apps that have left the set and still run. Their labels may publish restricted paths.
std::string leftover_apps_query(const services::core::Core& core, const Apply& apply,
                                const Prune& prune) {
  std::set<std::string> applied;
  for (const Step& step : apply.steps) {
    if (step.kind == Kind::app) {
      applied.insert(step.paths.begin(), step.paths.end());
    }
  }
  std::string query;
  for (const auto& [name, entry] : core.apps()) {
    if ((entry.app.apply_set.name == prune.set || prune.apps.contains("/" + name)) &&
        !applied.contains("/" + name) && services::core::is_shown(entry) && !entry.places.empty()) {
      query += (query.empty() ? "" : "&") + ("running_app=" + http::percent_encode(name));
    }
  }
  return query;
}

}  // namespace

http::Request submission_of(const Record& record, std::size_t step) {
  http::Request request = head_of_submission(record, step);
  request.body = record.apply.steps[step].definition;
  return request;
}

std::vector<std::size_t> steps_to_restrict(const Apply& apply) {
  const auto is_due = [&apply](std::size_t step, Kind kind) {
    return apply.steps[step].kind == kind && !apply.status.skipped.contains(step);
  };
  std::size_t first_app = 0;
  while (first_app < apply.steps.size() && !is_due(first_app, Kind::app)) {
    ++first_app;
  }
  std::vector<std::size_t> steps;
  for (std::size_t i = first_app; first_app == apply.status.current && i < apply.steps.size();
       ++i) {
    // A false match costs only a request that changes nothing.
    if (is_due(i, Kind::route) && apply.steps[i].definition.contains("\"allowFrom\"")) {
      steps.push_back(i);
    }
  }
  return steps;
}

http::Request restriction_of(const Record& record, std::size_t step) {
  http::Request request = request_of(record, "PUT", "apply/routes", "allow_lists_only=true");
  request.body = record.apply.steps[step].definition;
  return request;
}

http::Request pruning_of(const services::core::Core& core, const Record& record, Kind kind) {
  Prune prune = record.apply.prune.value_or(Prune());
  std::set<std::string> only = prune.of(kind);
  std::string query;
  if (kind == Kind::route) {
    for (const std::string& path : prune.routes) {
      only.insert("/" + routing::allow_lists_name(path.substr(path.starts_with('/') ? 1 : 0)));
    }
    query = leftover_apps_query(core, record.apply, prune);
  }
  http::Request request =
      request_of(record, "POST", fmt::format("prune/{}s", to_string(kind)), query);
  request.body = json::to_string(Json::object({{"applySet", prune.set},
                                               {"keep", Json::array()},
                                               {"only", Json::Array(only.begin(), only.end())}}));
  return request;
}

http::Request ensemble_query_of(const Record& record, std::size_t step) {
  return request_of(record, "GET", "ensembles" + record.apply.steps[step].paths.front());
}

std::string deployment_of(const Record& record, std::size_t step) {
  return record.apply.steps[step].kind == Kind::app
             ? services::id_of_request(head_of_submission(record, step))
             : "";
}

Rollout rollout_of_apps(const services::core::Core& core, const Record& record, std::size_t step) {
  const std::string deployment = deployment_of(record, step);
  const Apply& apply = record.apply;
  const std::vector<std::string>& paths = apply.steps[step].paths;
  // Whoever applies one object alone asks for its outcome.
  if (const auto entry = core.apps().find(paths.front().substr(1));
      apply.status.unready.contains(step) ||
      (apply.steps.size() > 1 && paths.size() == 1 && !apply.status.paused.contains(step) &&
       entry != core.apps().end() && is_unchanged(entry->second, deployment))) {
    return rollout_of_unchanged(core, paths.front().substr(1), deployment);
  }
  Rollout whole{Phase::succeeded};
  for (const std::string& path : paths) {
    Rollout one = rollout_of_app(core, path.substr(1), deployment);
    if (one.phase == Phase::failed || one.phase == Phase::superseded) {
      return one;
    }
    if (one.phase == Phase::paused || whole.phase == Phase::succeeded || one.is_crash_looping) {
      whole = std::move(one);
    }
  }
  return whole;
}

bool would_change_nothing(const services::core::Core& core, const Record& record,
                          std::size_t step) {
  const Step& own = record.apply.steps[step];
  const auto entry = core.apps().find(own.paths.front().substr(1));
  const Json objects = json::parse(own.definition).value_or({});
  return entry != core.apps().end() && !entry->second.removed && objects.items().size() == 1 &&
         !(record.pulls && entry->second.app.image.is_pinned) &&
         !services::changes_instances(objects.items().front(), entry->second.app);
}

bool is_only_degraded(const Json& ensemble) {
  const std::string_view state = ensemble["state"].as_string();
  return ensemble["unchanged"].as_bool() && (state == "Degraded" || state == "Pending") &&
         std::ranges::any_of(ensemble["members"].items(),
                             [](const Json& one) { return one["role"].as_string() == "leader"; });
}

Rollout rollout_of_ensemble(const Step& step, const http::Response& response) {
  const Json ensemble = json::parse(response.body).value_or({});
  const std::string_view refusal = ensemble["refusal"].as_string();
  return {ensemble["state"].as_string() == "Healthy"       ? Phase::succeeded
          : response.status / 100 == 4 || !refusal.empty() ? Phase::failed
                                                           : Phase::running,
          fmt::format("{}: {}", step.paths.front().substr(1),
                      refusal.empty() ? ensemble["message"].as_string() : refusal)};
}

}  // namespace synod::applies
