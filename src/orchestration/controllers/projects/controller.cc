#include "orchestration/controllers/projects/controller.h"

#include <algorithm>
#include <ranges>

#include "orchestration/compose/translate.h"
#include "orchestration/controllers/projects/core/lifecycle.h"
#include "orchestration/controllers/projects/core/moves.h"
#include "orchestration/controllers/projects/core/operation_json.h"
#include "orchestration/operations/local_call.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/explain/idempotency.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/author.h"
#include "orchestration/services/spec/app_json.h"
#include "platform/access/digest.h"
#include "platform/access/seal.h"

namespace synod::projects {
namespace {

using Json = json::Value;

// For a client that follows it, or repeats its request.
constexpr Duration kept_for = Duration::seconds(300);
constexpr Duration poll_interval_min = Duration::millis(30);
constexpr std::size_t definitions_size_max = 512 << 10;
constexpr std::size_t record_size_max = 128 << 10;
constexpr json::Limits unlimited{.size_bytes_max = SIZE_MAX, .values_max = SIZE_MAX};
// No secret: the seal is only the format of a caller here.
constexpr std::string_view caller_key = "project";

std::string znode_of(const std::string& id) { return "@project:operation:" + id; }

operations::Write write_of(const std::string& id, const ProjectController::Entry& entry) {
  Operation stored = entry.operation;
  if (json::to_string(stored.request.deploy).size() +
          json::to_string(stored.request.changes).size() >
      definitions_size_max) {
    abort(&stored, "the app scheduler's leader has changed; repeat the command");
  }
  return {znode_of(id),
          json::to_string(to_json(stored)
                              .set("format", 1)
                              .set("id", id)
                              .set("author", entry.author)
                              .set("caller", access::sealed(entry.caller, INT64_MAX, caller_key))
                              .set("changed_ms", entry.changed_ms))};
}

Projects in_group(const Projects& all, const std::string& group) {
  return {all.lower_bound({group, ""}), all.lower_bound({group + '\0', ""})};
}

bool has_services(const services::core::Core& core, const Key& key) {
  const std::string prefix = key.group.substr(1) + "/";
  for (auto it = core.apps().lower_bound(prefix);
       it != core.apps().end() && it->first.starts_with(prefix); ++it) {
    const auto& labels = it->second.app.labels;
    if (const auto name = labels.find(compose::project_label);
        name != labels.end() && name->second == key.name) {
      return true;
    }
  }
  return false;
}

volumes::Catalog::Found recorded_directories(const services::core::Core& core, const Key& key) {
  auto found = core.volumes().owned_by({volumes::Owner::Kind::project, key.group.substr(1)});
  std::erase_if(found, [](const volumes::Volume* one) {
    return one->kind != volumes::Kind::directory || one->state == volumes::State::set_aside;
  });
  return found;
}

// A leader of 0.6.0 ignores the operation, and may have served the project since.
bool is_outdated(const ProjectController::Entry& entry, const services::core::Core& core,
                 std::int64_t now_ms) {
  constexpr Duration resumed_within = Duration::seconds(3600);
  const auto is_newer = [&](const std::string& id) {
    const auto app = core.apps().find(id.substr(1));
    return app != core.apps().end() && !app->second.removed &&
           app->second.app.configured_ms > entry.changed_ms;
  };
  return Duration::millis(now_ms - entry.changed_ms) > resumed_within ||
         std::ranges::any_of(entry.operation.request.remove, is_newer);
}

const char* command_of(const Operation& operation) {
  const Request& request = operation.request;
  if (!request.deploy.empty() || !operation.deployment.empty() || request.pause_seconds != 0) {
    return "compose up";
  }
  return !request.restart.empty() ? "compose restart"
         : !request.start.empty() ? "compose start"
         : !request.stop.empty()  ? "compose stop"
                                  : "compose down";
}

}  // namespace

http::Request http_request_of(Call call) {
  std::string query;
  for (const auto& [name, value] : call.query) {
    query += (query.empty() ? "" : "&") + name + "=" + http::percent_encode(value);
  }
  http::Request request;
  request.method = call.method;
  request.path = call.path;
  request.target = query.empty() ? call.path : call.path + "?" + query;
  request.query = http::parse_query(query);
  request.headers.set("Content-Type", "application/json");
  request.body = std::move(call.body);
  return request;
}

ProjectController::ProjectController(const operations::Host& host, const services::core::Core& core,
                                     http::Handler routes,
                                     std::function<void(const services::core::Event&)> submit)
    : lane_(host.lane),
      core_(core),
      routes_(std::move(routes)),
      submit_(std::move(submit)),
      runner_(host, "projects", *this) {}

Status ProjectController::load(const std::string& znode, const Bytes& text) {
  SYNOD_TRY_ASSIGN(const Json json, json::parse(text, unlimited));
  const std::string id(json["id"].as_string());
  const auto caller = access::unsealed(json["caller"].as_string(), 0, caller_key);
  if (json["format"].as_int() != 1 || caller.has_value() != (znode == znode_of(id))) {
    return Error{ErrorCode::unsupported, "unknown format"};
  }
  if (!caller) {
    projects_.insert(project_from(json));
    return {};
  }
  SYNOD_TRY_ASSIGN(Operation operation, operation_from(json));
  operations_[id] = {std::move(operation), std::string(json["author"].as_string()), *caller,
                     json["changed_ms"].as_int(), text.size()};
  return {};
}

void ProjectController::lead(operations::Store& store, const std::map<std::string, Bytes>& znodes) {
  store_ = &store;
  for (const auto& [znode, text] : znodes) {
    if (const Status loaded = load(znode, text); !loaded) {
      lane_.log().error("services", "{} cannot be read and is ignored: {}", znode,
                        loaded.error().message);
    }
  }
  std::vector<std::string> ids(std::from_range, std::views::keys(operations_));
  runner_.lead(store, ids);
  for (const auto& [id, entry] : operations_) {
    // A new leader ends all suspensions that no volume operation has.
    if (keeps_suspended(entry.operation)) {
      cancel(id, "the app scheduler's leader has changed; repeat the command");
    } else if (!entry.operation.steps.empty() && is_outdated(entry, core_, lane_.wall().millis)) {
      cancel(id, "the project may have changed under another leader; repeat the command");
    }
  }
}

const ProjectController::Entry* ProjectController::find(const std::string& id) const {
  const auto found = operations_.find(id);
  return found == operations_.end() ? nullptr : &found->second;
}

Json::Array ProjectController::apps_for(const Request& request, const access::Pass& pass) const {
  const std::string group = request.project.group.substr(1);
  Json::Array apps;
  for (const auto& [name, entry] : core_.apps()) {
    const bool may_mount =
        !request.volumes.empty() && !entry.app.container.empty() &&
        !name.starts_with(services::core::run_prefix) &&
        std::ranges::any_of(request.volumes,
                            [&container = entry.app.container](const std::string& volume) {
                              return container.contains(volume);
                            });
    // One that an earlier `down` has deleted may still be stopping.
    if ((!entry.removed || request.remove.contains("/" + name)) &&
        (services::core::group_of(name) == group ||
         (may_mount && pass.may(access::Right::read, "/" + name)))) {
      apps.push_back(services::app_to_json(entry.app));
    }
  }
  return apps;
}

bool ProjectController::has_path(const std::string& group, const std::string& path) const {
  return std::ranges::any_of(in_group(projects_, group), [&path](const auto& one) {
    return !one.second.directory.empty() && path.starts_with(one.second.directory + "/");
  });
}

Json ProjectController::directories_of(const Key& key) const {
  Json agents = Json::object();
  for (const volumes::Volume* one : recorded_directories(core_, key)) {
    for (const std::string& user : one->users) {
      agents.set(services::core::last_of(volumes::app_of(user)), one->node.name);
    }
  }
  return agents;
}

// Those of services that are not deployed. Their files stay.
void ProjectController::give_up_directories(const Key& key) {
  services::core::ChangeVolumes event{lane_.now(), {}};
  for (const volumes::Volume* one : recorded_directories(core_, key)) {
    if (std::ranges::none_of(one->users, [this](const std::string& user) {
          return core_.apps().contains(volumes::app_of(user));
        })) {
      event.changes.emplace_back(volumes::Marked{one->key(), volumes::State::set_aside});
    }
  }
  submit_(event);
}

// A record lasts while it owns something. Writes become durable in order.
void ProjectController::save(const Key& key, const Projects& changed) {
  Project project = changed.contains(key) ? changed.at(key) : Project();
  project.may_have_volumes = project.may_have_volumes || has_services(core_, key);
  if (json::to_string(list_of(project.volumes)).size() > record_size_max) {
    project.volumes.clear();
    project.may_have_volumes = true;
  }
  const auto runs = [&key](const auto& one) {
    return !one.second.operation.steps.empty() && one.second.operation.request.project == key;
  };
  operations::Write write{"@project:" + access::to_hex(access::sha256(key.group + " " + key.name)),
                          std::nullopt};
  if (project.secrets.empty() && project.volumes.empty() && !project.may_have_volumes &&
      recorded_directories(core_, key).empty() && std::ranges::none_of(operations_, runs)) {
    if (projects_.erase(key) == 0) {
      return;
    }
  } else if (projects_.contains(key) && projects_.at(key) == project) {
    return;
  } else {
    write.data = json::to_string(to_json(key, project).set("format", 1));
    projects_[key] = std::move(project);
  }
  store_->put(std::move(write), [](const Status&) {});
}

Status ProjectController::begin(const std::string& id, Request request, const http::Request& from,
                                std::function<void()> stored) {
  if (!operations_.contains(id)) {
    const Key key = request.project;
    if (const std::string pause = services::query_of(from, "paused"); !pause.empty()) {
      const Entry* entry = find(pause);
      if (entry == nullptr || entry->operation.request.project != key ||
          !is_paused(entry->operation)) {
        return Error{ErrorCode::busy,
                     "its services were started while their files were copied; repeat the command"};
      }
    }
    for (const auto& [other, entry] : operations_) {
      inherit_starts(entry.operation, &request);
    }
    const Json::Array apps = apps_for(request, from.pass);
    Projects changed = in_group(projects_, key.group);
    SYNOD_TRY_ASSIGN(Operation operation, projects::begin(std::move(request), apps, &changed));
    // In the query, because 0.8.0 rejects a field that it does not know.
    if (const std::string directory = services::query_of(from, "directory"); directory.size() > 1) {
      changed[key].directory = directory;
    }
    if (json::to_string(to_json(operation.request)
                            .set("changes", Json())
                            .set("known", to_json(changed[key].volume_paths))
                            .set("deploy", list_of(changed[key].secrets)))
            .size() > record_size_max) {
      return Error{ErrorCode::full, "the project has too many services, secrets and volumes"};
    }
    for (const auto& [other, entry] : operations_) {
      if (entry.operation.request.project == key && !operation.request.moves.members().empty() &&
          std::ranges::any_of(entry.operation.steps, is_move)) {
        return Error{ErrorCode::busy, "a command of " + entry.author + " is moving its volumes"};
      }
      if (services::query_of(from, "paused") != other &&
          strands_paused_service(entry.operation, operation.request)) {
        return Error{ErrorCode::busy, "a command of " + entry.author + " is copying its files"};
      }
    }
    for (const auto& [other, entry] : operations_) {
      if (is_superseded(entry.operation, operation.request)) {
        cancel(other, "superseded by a later command of " + services::author_of(from));
      }
    }
    if (services::query_of(from, "leaveData") == "true") {
      give_up_directories(key);
    }
    operations_[id] = {std::move(operation), services::author_of(from), from.pass.who(),
                       lane_.wall().millis, from.body.size()};
    save(key, changed);
  }
  runner_.store(id, write_of(id, operations_.at(id)), std::move(stored));
  return {};
}

void ProjectController::notice_starts(const services::core::Deploy& change) {
  for (auto& [id, entry] : operations_) {
    Operation& operation = entry.operation;
    if (operation.steps.empty() ||
        (operation.request.pause_seconds == 0 && operation.request.volume_paths.is_null())) {
      continue;
    }
    const bool was_paused = operation.steps.front().kind == Step::Kind::pause;
    const auto interrupts = [&operation](const services::core::App& app) {
      return (app.instances != 0 || app.global) &&
             notice_start(&operation, services::app_to_json(app));
    };
    if (std::ranges::any_of(change.apps, interrupts)) {
      entry.calls += was_paused ? 1 : 0;  // no answer to that step counts for the next one
      entry.changed_ms = lane_.wall().millis;
      runner_.store(id, write_of(id, entry));
    }
  }
}

void ProjectController::on_change(const services::core::Deploy& change) {
  notice_starts(change);
  const auto is_changed = [&change](const Json& app) {
    const std::string_view name = app["id"].as_string().substr(1);
    return std::ranges::contains(change.removed, name) ||
           std::ranges::contains(change.apps, name, &services::core::App::name);
  };
  for (const auto& [id, entry] : operations_) {
    const Operation& own = entry.operation;
    // Between a project's own commands, is_superseded() has decided.
    const auto is_acting = [&own](const auto& other) {
      const Operation& its = other.second.operation;
      return its.request.project == own.request.project && !its.steps.empty() &&
             its.steps.front().kind != Step::Kind::await_deletion;
    };
    if (std::ranges::any_of(own.request.deploy, is_changed) &&
        std::ranges::none_of(operations_, is_acting)) {
      cancel(id, "superseded by a later command of " + change.by);
    }
  }
}

void ProjectController::cancel(const std::string& id, const std::string& why,
                               std::function<void()> stored) {
  Entry& entry = operations_.at(id);
  if (!entry.operation.steps.empty()) {
    abort(&entry.operation, why);
    entry.changed_ms = lane_.wall().millis;
    save(entry.operation.request.project, projects_);
  }
  runner_.store(id, write_of(id, entry), std::move(stored));
}

operations::Action ProjectController::next_action(const std::string& id, Entry& entry) {
  return {std::to_string(entry.calls),
          [this, id, &entry](ports::Scope& scope, const operations::Action::Done& done) {
            http::Request request = http_request_of(next_call(entry.operation));
            request.headers.set(services::author_header, entry.author);
            // All moves have one route, so each needs a key of its own. So does the start after a
            // pause.
            const Step& step = entry.operation.steps.front();
            const bool shares_route = is_move(step) || (step.kind == Step::Kind::change_app &&
                                                        entry.operation.request.pause_seconds != 0);
            request.headers.set(services::idempotency_header, shares_route ? id + step.object : id);
            request.pass = access::Pass(entry.caller, nullptr, 0);
            entry.call =
                operations::call_locally(routes_, std::move(request),
                                         scope.wrap([&entry, done](const http::Response& response) {
                                           entry.response = response;
                                           done(Bytes());
                                         }));
          }};
}

bool ProjectController::set_suspended(const std::string& id, const Entry& entry, bool is_wanted) {
  for (const std::string& app_id : entry.operation.request.stop) {
    const auto app = core_.apps().find(app_id.substr(1));
    if (app == core_.apps().end() || app->second.suspensions.contains(id) == is_wanted) {
      continue;
    }
    if (core_.is_taking()) {  // that change may replace the app
      return false;
    }
    services::core::Suspend event{lane_.now(), 0, app->first, id};
    if (is_wanted) {
      event.suspension = {.instances = {}, .reason = "refresh of its files by " + entry.author};
    }
    submit_(event);
  }
  return true;
}

// The time limit is for a task whose node has stopped answering.
operations::Decision ProjectController::suspend(const std::string& id, Entry& entry, Duration age) {
  Operation& operation = entry.operation;
  bool has_ended = set_suspended(id, entry, true);
  for (const std::string& app_id : operation.request.stop) {
    const auto app = core_.apps().find(app_id.substr(1));
    if (app == core_.apps().end() || app->second.tasks_on.empty()) {
      continue;
    }
    if (age > Duration::seconds(operation.request.pause_seconds) + app->second.kill_grace()) {
      abort(&operation, app->first + " has not stopped in time, and nothing was changed");
      has_ended = true;
      break;
    }
    has_ended = false;
  }
  if (!has_ended) {
    return {.again = std::clamp(age / 10, poll_interval_min, Duration::millis(500))};
  }
  if (!operation.steps.empty()) {
    operation.steps.pop_front();
  }
  entry.changed_ms = lane_.wall().millis;
  save(operation.request.project, projects_);
  return {.store = write_of(id, entry)};
}

operations::Decision ProjectController::decide(const std::string& id,
                                               const operations::Progress& progress) {
  if (!operations_.contains(id)) {
    return {.has_ended = true};
  }
  Entry& entry = operations_.at(id);
  Operation& operation = entry.operation;
  const Duration age = Duration::millis(lane_.wall().millis - entry.changed_ms);
  if (operation.request.suspends && !keeps_suspended(operation) &&
      !set_suspended(id, entry, false)) {
    return {.again = poll_interval_min};
  }
  if (operation.steps.empty() && age < kept_for) {
    return {.again = kept_for - age};
  }
  if (operation.steps.empty()) {
    operations_.erase(id);
    return {.store = operations::Write{znode_of(id), std::nullopt}};
  }
  if (operation.steps.front().kind == Step::Kind::suspend) {
    return suspend(id, entry, age);
  }
  if (const Duration pause = Duration::seconds(operation.request.pause_seconds);
      is_paused(operation) && age < pause) {
    return {.again = pause - age};
  }
  if (const auto outcome = progress.outcomes.find(std::to_string(entry.calls));
      outcome == progress.outcomes.end() || !outcome->second.result) {
    return {.actions = {next_action(id, entry)}};
  }
  ++entry.calls;
  const http::Response response = std::exchange(entry.response, {});
  Projects changed = in_group(projects_, operation.request.project.group);
  if (!advance(&operation, &changed, response.status,
               json::parse(response.body, unlimited).value_or({}))) {
    return {.again = std::clamp(age / 10, poll_interval_min, Duration::millis(500))};
  }
  entry.changed_ms = lane_.wall().millis;
  const Request& asked = operation.request;
  if (operation.steps.empty() && asked.prunes && !asked.anonymous_of.empty()) {
    give_up_directories(asked.project);  // `down --volumes`
  }
  save(operation.request.project, changed);
  return {.store = write_of(id, entry)};
}

std::vector<operations::Summary> ProjectController::summaries() const {
  std::vector<operations::Summary> summaries;
  for (const auto& [id, entry] : operations_) {
    if (const Operation& operation = entry.operation; !operation.steps.empty()) {
      const Json view = view_of(operation);
      summaries.push_back({.id = id,
                           .kind = command_of(operation),
                           .target = operation.request.project.name,
                           .path = operation.request.project.group,
                           .author = entry.author,
                           .step = std::string(view["step"].as_string()),
                           .waits_for = operation.steps.front().object});
    }
  }
  return summaries;
}

}  // namespace synod::projects
