#include "orchestration/services/apply/yaml_form.h"

#include <string>
#include <utility>
#include <vector>

#include "orchestration/services/spec/app_limits.h"
#include "orchestration/services/spec/quantities.h"
#include "platform/yaml/yaml.h"

namespace synod::services {
namespace {

Result<json::Value> definition_in_yaml(std::string_view text) {
  SYNOD_TRY_ASSIGN(std::vector<json::Value> documents, cli::parse_yaml(text));
  if (documents.size() != 1 || !documents.front().is_object()) {
    return Error{ErrorCode::invalid_argument, "it must hold one app; use synod apply for several"};
  }
  json::Value app = std::move(documents.front());
  // The console's form shows these as numbers.
  for (const char* name : {"cpus", "mem", "disk"}) {
    if (app[name].is_string()) {
      app.set(name, plain_quantity(name, app[name]));
    }
  }
  return app;
}

}  // namespace

Result<json::Value> in_other_form(const json::Value& request) {
  if (request["yaml"].is_string()) {
    SYNOD_TRY_ASSIGN(json::Value app, definition_in_yaml(request["yaml"].as_string()));
    return json::Value::object({{"json", std::move(app)}});
  }
  const json::Value& app = request["json"];
  if (!app.is_object()) {
    return Error{ErrorCode::invalid_argument, "the body needs yaml, a string, or json, an object"};
  }
  // Indentation makes the YAML of many nested values far larger than their JSON.
  if (values_in(app, limits::app_values.value) > limits::app_values.value) {
    return Error{ErrorCode::too_large, limits::past(limits::app_values)};
  }
  return json::Value::object({{"yaml", cli::to_yaml(app)}});
}

}  // namespace synod::services
