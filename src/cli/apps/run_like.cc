#include "cli/apps/run_like.h"

#include <algorithm>
#include <array>

#include "orchestration/services/core/eviction/at_most_once.h"
#include "server/calls/services_client.h"

namespace synod::cli {
namespace {

json::Value overridden_by(json::Value base, const json::Value& own) {
  for (const auto& [name, value] : own.members()) {
    base.set(name, value);
  }
  return base;
}

template <typename Keeps>
json::Value kept_and_added(const json::Value& list, const Keeps& keeps, const json::Value& added) {
  json::Value all = json::Value::array();
  for (const json::Value& one : list.items()) {
    if (keeps(one)) {
      all.push(one);
    }
  }
  for (const json::Value& one : added.items()) {
    all.push(one);
  }
  return all;
}

// The others decide what the container runs, or how it is found.
bool is_inherited_parameter(const json::Value& parameter) {
  constexpr std::array<std::string_view, 5> own{"entrypoint", "hold", "tty", "label", "l"};
  return !std::ranges::contains(own, parameter["key"].as_string());
}

json::Value container_like(const json::Value& model, const json::Value& own) {
  const auto is_shared = [](const json::Value& volume) { return volume["persistent"].is_null(); };
  json::Value container = json::Value::object(
      {{"type", own.is_null() ? model["type"] : own["type"]},
       {"volumes", kept_and_added(model["volumes"], is_shared, own["volumes"])}});
  if (!own["docker"].is_null()) {
    json::Value docker = overridden_by(json::Value::object(), model["docker"]);
    docker.set("image", own["docker"]["image"]);
    docker.set("parameters", kept_and_added(model["docker"]["parameters"], is_inherited_parameter,
                                            own["docker"]["parameters"]));
    container.set("docker", std::move(docker));
  }
  return container;
}

}  // namespace

Result<json::Value> read_model_app(Session& session, const Target& target,
                                   const std::string& name) {
  SYNOD_TRY_ASSIGN(const json::Value app, find_app(session, target, name));
  const json::Value* version = app.at_path("versions.0.version");
  SYNOD_TRY_ASSIGN(
      json::Value model,
      read_app_version(session, target, name, version == nullptr ? "" : version->as_string()));
  if (!model["labels"]["compose.project"].is_null()) {
    return Error{ErrorCode::invalid_argument,
                 name + " is a Compose service; use synod compose run --entrypoint sh SERVICE"};
  }
  return model;
}

json::Value run_like(const json::Value& model, json::Value run) {
  for (const char* field : {"cpus", "mem", "disk", "resourceLimits", "user", "networks", "fetch",
                            "constraints", "role", "acceptedResourceRoles"}) {
    if (run[field].is_null() && !model[field].is_null()) {
      run.set(field, model[field]);
    }
  }
  for (const char* field : {"env", "secrets"}) {
    run.set(field, overridden_by(overridden_by(json::Value::object(), model[field]), run[field]));
  }
  const auto is_not_replaced = [&run](const json::Value& file) {
    return std::ranges::none_of(run["files"].items(), [&file](const json::Value& own) {
      return own["path"] == file["path"];
    });
  };
  run.set("files", kept_and_added(model["files"], is_not_replaced, run["files"]));
  run.set("labels", overridden_by(json::Value::object(), run["labels"])
                        .set(services::core::like_label, model["id"]));
  if (!model["container"].is_null()) {
    run.set("container", container_like(model["container"], run["container"]));
  }
  return run;
}

}  // namespace synod::cli
