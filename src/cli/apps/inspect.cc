// `synod inspect`: an app, a pod, a job or an ensemble as a file that `synod apply` accepts.
#include <functional>

#include "cli/apps/ensembles.h"
#include "cli/client/job_client.h"
#include "cli/client/named.h"
#include "cli/client/routes_client.h"
#include "orchestration/services/metronome/job_json.h"
#include "orchestration/services/spec/app_json.h"
#include "orchestration/services/spec/pods.h"
#include "platform/yaml/yaml.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

using Json = json::Value;

Json without_member(const Json& object, std::string_view name) {
  Json rest = Json::object();
  for (const auto& [other, value] : object.members()) {
    if (other != name) {
      rest.append_member(other, value);
    }
  }
  return rest;
}

// Removes each member, at any depth, without which `is_same` still holds.
Json pruned(Json value, const std::function<bool(const Json&)>& is_same) {
  if (value.is_array()) {
    Json::Array items = value.items();
    for (std::size_t i = 0; i < items.size(); ++i) {
      items[i] = pruned(items[i], [&](const Json& item) {
        Json::Array others = items;
        others[i] = item;
        return is_same(others);
      });
    }
    return items;
  }
  const Json::Object members = value.members();
  for (const Json::Member& member : members) {
    const std::string& name = member.first;
    if (Json rest = without_member(value, name); is_same(rest)) {
      value = std::move(rest);
    } else if (name != "env" && name != "labels") {  // they have no defaults, and may be many
      value.set(name, pruned(member.second, [&](const Json& part) {
                  return is_same(Json(value).set(name, part));
                }));
    }
  }
  return value;
}

// The parser itself says what a default is. An app that it rejects, from a newer scheduler, stays.
Json without_defaults(const Json& stored) {
  // The number of a global app's instances is no part of its definition.
  Json app = Json::object();
  for (const auto& [name, value] : stored.members()) {
    if (name != "instances" || stored["mode"].as_string() != "global") {
      app.append_member(name, value);
    }
  }
  const auto meaning = [](const Json& json) {
    const auto parsed = services::app_from_json(json);
    return parsed ? services::app_to_json(*parsed) : Json();
  };
  const Json whole = meaning(app);
  if (whole.is_null()) {
    return app;
  }
  const Json needed = pruned(app, [&](const Json& less) { return meaning(less) == whole; });
  Json shown = Json::object();
  for (const char* always : {"id", "instances", "cpus", "mem"}) {
    if (app.find(always) != nullptr) {
      shown.set(always, app[always]);
    }
  }
  for (const auto& [name, value] : needed.members()) {
    shown.set(name, value);
  }
  return shown;
}

Result<Json> definition_of(Session& session, const Target& target, const std::string& name) {
  SYNOD_TRY_ASSIGN(const Json app, find_app(session, target, name));
  const Json* version = app.at_path("versions.0.version");
  SYNOD_TRY_ASSIGN(
      const Json stored,
      read_app_version(session, target, name, version == nullptr ? "" : version->as_string()));
  return without_member(without_member(stored, "version"), "versionInfo");
}

Result<Json> pod_definition(Session& session, const Target& target, const std::string& name,
                            bool with_defaults) {
  http::Request request;
  request.target = "/v2/pods/" + http::percent_encode(name);
  SYNOD_TRY_ASSIGN(const http::Response response,
                   call_services(session, target, std::move(request)));
  if (response.status != 200) {
    return Error{ErrorCode::not_found, message_of(response)};
  }
  SYNOD_TRY_ASSIGN(const Json stored, json::parse(response.body));
  const auto meaning = [](const Json& json) {
    services::Faults faults;
    const auto pod = services::pod_from_json(json, services::PodFrom::user, &faults);
    return faults.empty() ? services::pod_to_json(pod) : Json();
  };
  const Json pod = without_member(stored, "version");
  const Json whole = meaning(pod);
  return with_defaults || whole.is_null()
             ? pod
             : pruned(pod, [&](const Json& less) { return meaning(less) == whole; });
}

Json job_definition(const Json& job, bool with_defaults) {
  const auto meaning = [](const Json& json) {
    services::JobFaults faults;
    const auto read = services::job_from_json(
        json, [](const std::string&) { return ""; }, &faults);
    return faults.empty() ? std::optional(read) : std::nullopt;
  };
  const auto whole = meaning(job);
  return with_defaults || !whole
             ? job
             : pruned(job, [&](const Json& less) { return meaning(less) == whole; });
}

Result<Json, NoApp> inspected(Session& session, const Target& target, const std::string& typed,
                              bool with_defaults) {
  if (names_route(typed)) {
    const auto route = route_definition(session, target, typed);
    return route ? Result<Json, NoApp>(*route) : NoApp{route.error(), "synod ingress routes"};
  }
  const auto name = name_of_app(session, target, "inspect", typed);
  if (name) {
    auto app = definition_of(session, target, *name);
    if (app && app->find("pod") != nullptr) {
      app = pod_definition(session, target, *name, with_defaults);
    } else if (app && !with_defaults) {
      app = without_defaults(*app);
    }
    return app ? Result<Json, NoApp>(std::move(*app)) : NoApp{app.error(), ""};
  }
  if (name.error().error.code == ErrorCode::unreachable) {
    return name.error();
  }
  if (const auto job = find_job(session, target, job_id_of(typed)); job) {
    return job_definition((*job)["job"], with_defaults);
  }
  const Json ensembles = all_ensembles(session, target);
  for (const Json& one : ensembles.items()) {
    if (one["name"].as_string() == plain_name(typed)) {
      return one["definition"];
    }
  }
  return name.error();
}

}  // namespace

int inspect_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::vector<std::string> names;
  bool all = false;
  Flags flags("inspect");
  add_target_flags(flags, &options);
  flags.toggle("defaults", &all, "include the fields that have their default value");
  flags.rest("APP", &names,
             "an app, pod, job, ensemble, route:NAME or issuer:NAME; variables are printed, "
             "secrets are not");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (names.empty()) {
    return fail("inspect", Error{ErrorCode::invalid_argument, "missing argument APP"}, "synod ps");
  }
  Session session;
  const auto target = find_target_of(session, options, names);
  if (!target) {
    return fail("inspect", target.error());
  }
  Json::Array apps;
  for (const std::string& typed : names) {
    const auto one = inspected(session, *target, typed, all);
    if (!one) {
      return fail("inspect", one.error().error, one.error().advice);
    }
    apps.push_back(*one);
  }
  const Json document = apps.size() == 1 ? apps.front() : Json(apps);
  const std::string text =
      options.output == "json" ? json::to_pretty_string(document) + "\n" : to_yaml(document);
  stdio::print("{}", text);
  return exit_success;
}

}  // namespace synod::cli
