// /v2/apps: what is wanted, and how it changes.
#include <algorithm>

#include "orchestration/services/apply/merge.h"
#include "orchestration/services/apply/prune.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/past.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/api.h"
#include "orchestration/services/marathon/label_selector.h"
#include "orchestration/services/records/rollback.h"
#include "orchestration/services/spec/pods.h"
#include "orchestration/services/spec/time_text.h"
#include "platform/base/text/strings.h"

namespace synod::services {
namespace {

using Json = json::Value;

http::Response no_such_app(const std::string& name) {
  return refusal(404, "App '/" + name + "' does not exist");
}

bool contains_any_case(const std::string& text, const std::string& part) {
  return std::search(text.begin(), text.end(), part.begin(), part.end(), [](char a, char b) {
           return text::to_lower(a) == text::to_lower(b);
         }) != text.end();
}

// Whether the body asks for a version that was, and for nothing else.
bool wants_version(const Json& json) {
  return json.find("version") != nullptr &&
         std::all_of(json.members().begin(), json.members().end(), [](const Json::Member& member) {
           return member.first == "version" || member.first == "id" || member.second.is_null();
         });
}

bool applies_files(const http::Request& request) {
  return request.path.starts_with("/synod/v1/") && request.path.contains("/apps");
}

core::App read_applied(const http::Request& request, const Json& json,
                       const core::Core::Entry* there, WallTime now, Faults* faults) {
  return applied_app(json,
                     {.current = there == nullptr ? nullptr : &there->app,
                      .is_rolling_out = there != nullptr && there->former.has_value(),
                      .canary = query_of(request, "canary"),
                      .now_ms = now.millis,
                      .pulls = flag(request, "pull")},
                     faults);
}

// Listeners hear of a file's single app or pod as if it had come through /v2.
void tell_applied(Events& events, const http::Request& request, const core::Deploy& change) {
  if (!applies_files(request) || change.apps.size() != 1 || !events.has_listeners()) {
    return;
  }
  if (const core::App& app = change.apps.front(); is_pod(app)) {
    events.tell_pod(request, app.name, "pod_updated_event");
  } else {
    events.tell_post(request, app);
  }
}

// With `check` the plan precedes a change, and so needs the same permission.
std::optional<http::Response> forbidden_plan(const http::Request& request) {
  const access::Right right = flag(request, "check") ? access::Right::change : access::Right::read;
  const Json apps = json::parse(request.body).value_or({});
  for (const Json& app : apps.items()) {
    const std::string name = core::absolute_name(app["id"].as_string(), "");
    if (auto no = forbidden(request.pass, right, "/" + name)) {
      return no;
    }
  }
  return std::nullopt;
}

}  // namespace

void Api::list_apps(const http::Request& request, http::Responder responder) {
  const std::string label = query_of(request, "label");
  auto selector =
      label.empty() ? Result<LabelSelector>(LabelSelector()) : LabelSelector::parse(label);
  if (!selector) {
    responder.respond(refusal(422, selector.error().message));
    return;
  }
  texts_.tidy(core_);
  const Embedded embedded = Embedded::from(all_of(request, "embed"), {.tasks = true});
  const bool is_usual = !embedded.last_failure && !embedded.task_stats && !embedded.readiness;
  auto text_of = [this, embedded, is_usual, reach = Reach(request.pass),
                  command = query_of(request, "cmd"), id = query_of(request, "id"),
                  selects = std::move(*selector)](const Entry& entry) mutable -> std::string {
    if (!core::is_shown(entry) || is_pod(entry.app) || !reach.sees(entry)) {
      return "";
    }
    const bool reads = reach.reads(entry);
    const bool runs_it =
        command.empty() || (reads && contains_any_case(entry.app.command, command));
    if (!runs_it || !contains_any_case("/" + entry.app.name, id) ||
        !selects.matches(entry.app.labels)) {
      return "";
    }
    if (is_usual) {
      const auto what = embedded.tasks ? AppTexts::What::tasks : AppTexts::What::state;
      return texts_.of(entry, what, reads).text;
    }
    const Json app = app_view(entry, embedded, failures_, lane_.wall().millis);
    return json::to_string(reads ? app : as_seen(app));
  };
  answer_in_turns({"{\"apps\":[", ",", "]}", std::move(text_of)}, http::json_response(200, ""),
                  std::move(responder));
}

Json Api::view_for(const http::Request& request, const Entry& entry,
                   const Embedded& embedded) const {
  const Json app = app_view(entry, embedded, failures_, lane_.wall().millis);
  return request.pass.may(access::Right::read, place_of(entry)) ? app : as_seen(app);
}

void Api::get_app(const http::Request& request, http::Responder responder) {
  const Asked asked = asked_of(request);
  const Embedded everything{.tasks = true, .last_failure = true};
  if (asked.what == "tasks") {
    get_app_tasks(request, asked.name, std::move(responder));
    return;
  }
  if (asked.what == "versions") {
    get_version(request, asked.name, asked.which, std::move(responder));
    return;
  }
  if (core::last_of(asked.name) == "*") {
    auto text_of = [this, everything, reach = Reach(request.pass)](const Entry& entry) mutable {
      if (!core::is_shown(entry) || !reach.sees(entry)) {
        return std::string();
      }
      const Json app = app_view(entry, everything, failures_, lane_.wall().millis);
      return json::to_string(reach.reads(entry) ? app : as_seen(app));
    };
    answer_in_turns({"{\"*\":[", ",", "]}", text_of, core::group_of(asked.name)},
                    http::json_response(200, ""), std::move(responder));
    return;
  }
  const Entry* entry = find(request, asked.name);
  if (entry == nullptr) {
    responder.respond(no_such_app(asked.name));
    return;
  }
  static_cast<void>(request.pass.judge(access::Right::see, place_of(*entry)));  // a rehearsal hears
  Embedded embedded = Embedded::from(all_of(request, "embed"), everything);
  embedded.tasks = embedded.last_failure = true;
  responder.respond(answer(200, Json::object({{"app", view_for(request, *entry, embedded)}})));
}

void Api::get_version(const http::Request& request, const std::string& name,
                      const std::string& version, http::Responder responder) {
  if (find(request, name) == nullptr) {
    responder.respond(no_such_app(name));
    return;
  }
  if (version.empty()) {
    Json versions = Json::array();
    for (const std::int64_t at : core::versions_of(core_, name)) {
      if (core::app_at(core_, name, at)) {
        versions.push(time_text(at));
      }
    }
    responder.respond(answer(200, Json::object({{"versions", versions}})));
    return;
  }
  const auto at = time_from(version);
  const std::optional<core::App> app = at ? core::app_at(core_, name, *at) : std::nullopt;
  if (!at) {
    responder.respond(refusal(422, "Invalid timestamp provided '" + version + "'"));
  } else if (!app || app->changed_ms != *at) {
    responder.respond(refusal(404, "App '/" + name + "' does not exist in version " + version));
  } else {
    const bool reads = request.pass.may(access::Right::read, "/" + name);
    responder.respond(answer(200, reads ? versioned(*app) : as_seen(versioned(*app))));
  }
}

void Api::tell_post(const http::Request& request, const core::App& app) {
  if (events_.has_listeners()) {
    events_.tell_post(request, app);
  }
}

void Api::create_app(const http::Request& request, http::Responder responder) {
  http::Response refused;
  const auto json = body_of(request, &refused);
  if (!json) {
    responder.respond(std::move(refused));
    return;
  }
  Faults faults;
  if (json->is_object() && json->find("id") == nullptr) {
    faults.push_back({"/id", "error.path.missing", true});
  }
  core::App app = changed_by(new_app(), *json, "", &faults);
  if (faults.empty()) {
    check_app(app, &faults);
  }
  if (!faults.empty()) {
    responder.respond(refusal(faults));
    return;
  }
  const std::string name = app.name;
  if (auto no = forbidden(request.pass, access::Right::change, "/" + name)) {
    responder.respond(std::move(*no));
    return;
  }
  if (find(name) != nullptr) {
    refuse(std::move(responder), refusal(409, "An app with id [/" + name + "] already exists."));
    return;
  }
  tell_post(request, app);
  core::Deploy change;
  change.apps.push_back(std::move(app));
  deploy(request, std::move(responder), std::move(change), [this, name] {
    const Entry* entry = find(name);
    if (entry == nullptr) {
      return no_such_app(name);  // somebody was very quick
    }
    Json created = app_view(*entry, {.tasks = true}, {}, 0);
    if (entry->deployment.empty() && !entry->status.deployments.empty()) {
      // It has ended already, as that of no instances does. Clients read its id here.
      const std::string& id = entry->status.deployments.back().id;
      created.set("deployments", Json::array().push(Json::object({{"id", id}})));
    }
    http::Response response = answer(201, created);
    response.headers.set("Location", "/v2/apps/" + name);
    return response;
  });
}

core::App Api::read_change(const http::Request& request, const Json& json, const std::string& name,
                           Faults* faults) const {
  const Entry* there = find(name);
  if (applies_files(request)) {
    return read_applied(request, json, there, lane_.wall(), faults);
  }
  const bool partial = flag(request, "partialUpdate", true);
  core::App base = there != nullptr && partial ? there->app : new_app();
  base.name = name;
  core::App app = changed_by(std::move(base), json, "", faults);
  if (app.name != name &&
      core::absolute_name(json["id"].as_string(), core::group_of(name)) != name) {
    faults->push_back({"/id", "does not match the URL, /" + name});
  }
  app.name = name;
  if (faults->empty()) {
    check_app(app, faults);
  }
  return app;
}

void Api::read_changes(std::shared_ptr<Reading> reading, PathsBy paths,
                       UniqueFunction<void()> then) {
  if (!reading->json.is_array()) {
    reading->faults.push_back({"/", "error.expected.jsarray", true});
  }
  const std::size_t count = reading->json.items().size();
  in_turns(
      count, [this, reading, paths](std::size_t index) { read_one_change(*reading, index, paths); },
      [reading, then = std::move(then)]() mutable {
        if (reading->faults.empty()) {
          then();
        } else {
          reading->responder.respond(refusal(reading->faults));
        }
      });
}

void Api::read_one_change(Reading& reading, std::size_t index, PathsBy paths) const {
  const Json& app = reading.json.items()[index];
  const std::string name = core::absolute_name(app["id"].as_string(), "");
  const bool named = paths == PathsBy::name && !name.empty();
  Faults own;
  reading.change.apps.push_back(read_change(reading.request, app, name, &own));
  for (Fault& fault : own) {
    fault.path = "/" + (named ? name : "(" + std::to_string(index) + ")") +
                 (fault.path == "/" ? "" : fault.path);
    reading.faults.push_back(std::move(fault));
  }
}

void Api::change_app(const http::Request& request, http::Responder responder) {
  const std::string name = asked_of(request).name;
  http::Response refused;
  const auto json = body_of(request, &refused);
  if (!json) {
    responder.respond(std::move(refused));
    return;
  }
  const Entry* there = find(request, name);
  if (there == nullptr && request.method == "PATCH") {
    refuse(std::move(responder), no_such_app(name));
    return;
  }
  if (auto no = forbidden(request.pass, access::Right::change, "/" + name)) {
    responder.respond(std::move(*no));
    return;
  }
  core::Deploy change;
  if (wants_version(*json)) {
    const auto at = time_from((*json)["version"].as_string());
    std::optional<core::App> then;
    if (at && there != nullptr) {
      then = core::app_at(core_, name, *at);
    }
    if (!then) {
      responder.respond(
          at ? refusal(404, "App '/" + name + "' does not exist in version " + time_text(*at))
             : refusal(Faults{{"/version", "error.pattern", true}}));
      return;
    }
    if (flag(request, "keepScaling", false)) {
      then->instances = instances_after_rollback(core_.past().versions(name), there->app, *then);
    }
    change.apps.push_back(*then);
    change.is_rollback = true;
  } else {
    Faults faults;
    change.apps.push_back(read_change(request, *json, name, &faults));
    // It would be taken for a rollback. A whole app that was read, changed and sent back is not.
    if (there != nullptr && json->find("version") != nullptr &&
        json->find("versionInfo") == nullptr && flag(request, "partialUpdate", true)) {
      faults.push_back(
          {"/version", "The 'version' field may only be combined with the 'id' field."});
    }
    if (!faults.empty()) {
      responder.respond(refusal(faults));
      return;
    }
  }
  tell_post(request, change.apps.front());
  const int status = there == nullptr ? 201 : 200;
  deploy(request, std::move(responder), std::move(change), nullptr, false, status);
}

void Api::change_apps(const http::Request& request, http::Responder responder) {
  http::Response refused;
  auto json = body_of(request, &refused);
  if (!json) {
    responder.respond(std::move(refused));
    return;
  }
  const bool creates = request.method != "PATCH";
  for (const Json& app : json->items()) {
    const std::string name = core::absolute_name(app["id"].as_string(), "");
    if (!creates && find(request, name) == nullptr) {
      refuse(std::move(responder), no_such_app(name));
      return;
    }
    if (auto no = name.empty() ? std::nullopt
                               : forbidden(request.pass, access::Right::change, "/" + name)) {
      responder.respond(std::move(*no));
      return;
    }
  }
  const auto reading =
      std::make_shared<Reading>(Reading{applies_files(request) ? request : without_body(request),
                                        std::move(responder), std::move(*json)});
  read_changes(reading, PathsBy::number, [this, reading] {
    tell_applied(events_, reading->request, reading->change);
    deploy(reading->request, std::move(reading->responder), std::move(reading->change));
  });
}

// What is planned is compared with what is there.
void Api::plan_if_read(const http::Request& request, http::Responder responder) {
  if (auto no = forbidden_plan(request)) {
    responder.respond(std::move(*no));
    return;
  }
  plan(request, std::move(responder));
}

void Api::delete_app(const http::Request& request, http::Responder responder) {
  const Asked asked = asked_of(request);
  if (asked.what == "tasks") {
    delete_app_tasks(request, asked.name, asked.which, std::move(responder));
    return;
  }
  if (find(request, asked.name) == nullptr) {
    refuse(std::move(responder), no_such_app(asked.name));
    return;
  }
  core::Deploy change;
  change.removed.push_back(asked.name);
  deploy(request, std::move(responder), std::move(change), nullptr, true);
}

void Api::prune(const http::Request& request, http::Responder responder) {
  http::Response refused;
  const auto json = body_of(request, &refused);
  Faults faults;
  Pruning pruning(json ? *json : Json(), request.pass, flag(request, "dry_run"), &faults);
  if (!faults.empty()) {
    responder.respond(json ? refusal(faults) : std::move(refused));
    return;
  }
  core::Deploy change = pruning.prune_apps(core_, referrers_());
  const Success success = [told = pruning.answer()] { return answer(200, told); };
  if (flag(request, "dry_run") || (change.apps.empty() && change.removed.empty())) {
    responder.respond(success());
  } else {
    deploy(request, std::move(responder), std::move(change), success, true);
  }
}

void Api::post_to_app(const http::Request& request, http::Responder responder) {
  const Asked asked = asked_of(request);
  if (asked.what != "restart") {
    responder.respond(refusal(405, "POST is for /v2/apps and /v2/apps/ID/restart"));
    return;
  }
  if (find(request, asked.name) == nullptr) {
    refuse(std::move(responder), no_such_app(asked.name));
    return;
  }
  core::Deploy change;
  change.restarted.push_back(asked.name);
  deploy(request, std::move(responder), std::move(change));
}

}  // namespace synod::services
