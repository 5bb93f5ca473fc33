#include "server/main/oversubscription.h"

#include <cmath>
#include <cstdlib>
#include <map>

#include "orchestration/translate/resources.h"
#include "platform/json/value.h"

namespace synod::cli {

namespace {

using ModuleParameters = std::map<std::string, std::string>;

Error wrong_in_module(const std::string& module, const std::string& why) {
  return {ErrorCode::invalid_argument, "--modules: " + module + ": " + why};
}

Result<ModuleParameters> parameters_of_module(const std::string& modules, const std::string& name) {
  const auto parsed = json::parse(modules.empty() ? "{}" : modules);
  if (!parsed || !parsed->is_object()) {
    return Error{ErrorCode::invalid_argument, "--modules is not a JSON object"};
  }
  ModuleParameters found;
  for (const json::Value& library : (*parsed)["libraries"].items()) {
    for (const json::Value& module : library["modules"].items()) {
      for (const json::Value& parameter : module["parameters"].items()) {
        if (module["name"].as_string() == name) {
          found[std::string(parameter["key"].as_string())] = parameter["value"].as_string();
        }
      }
    }
  }
  return found;
}

// Ports or names that are offered twice would have two holders.
Status read_estimator(const ModuleParameters& parameters, agent::Oversubscription& out) {
  for (const auto& [key, value] : parameters) {
    if (key != "resources") {
      return wrong_in_module(fixed_estimator, "unknown parameter " + key);
    }
    const auto all = translate::parse_resources_flag(value);
    if (!all) {
      return wrong_in_module(fixed_estimator, all.error().message);
    }
    for (resources::Resource item : *all) {
      if (!item.is_scalar() || item.is_reserved() || item.disk) {
        return wrong_in_module(fixed_estimator,
                               "only plain amounts without a role can be "
                               "revocable, not " +
                                   to_string(item));
      }
      item.revocable = true;
      out.revocable.add(item);
    }
  }
  if (parameters.empty()) {
    return wrong_in_module(fixed_estimator, "it needs the parameter resources, such as cpus:14");
  }
  return {};
}

Status read_controller(const ModuleParameters& parameters, agent::Oversubscription& out) {
  for (const auto& [key, value] : parameters) {
    if (key != "load_threshold_5min" && key != "load_threshold_15min") {
      return wrong_in_module(load_controller, "unknown parameter " + key);
    }
    char* rest = nullptr;
    const double load = std::strtod(value.c_str(), &rest);
    if (value.empty() || *rest != '\0' || !std::isfinite(load)) {
      return wrong_in_module(load_controller, key + " must be a number in quotes, such as \"6\"");
    }
    (key == "load_threshold_5min" ? out.load_5min_max : out.load_15min_max) = load;
  }
  if (parameters.empty()) {
    return wrong_in_module(load_controller,
                           "it needs the parameter load_threshold_5min or load_threshold_15min");
  }
  return {};
}

Result<ModuleParameters> chosen_module(const std::string& flag, const std::string& given,
                                       const std::string& known, const std::string& modules) {
  if (given != known) {
    return Error{ErrorCode::unsupported, "--" + flag + " must be " + known + "; the module \"" +
                                             given + "\" cannot be loaded"};
  }
  return parameters_of_module(modules, known);
}

}  // namespace

Status read_oversubscription(const std::string& estimator, const std::string& controller,
                             const std::string& modules, agent::Oversubscription& out) {
  if (!estimator.empty()) {
    SYNOD_TRY_ASSIGN(const ModuleParameters parameters,
                     chosen_module("resource_estimator", estimator, fixed_estimator, modules));
    SYNOD_TRY(read_estimator(parameters, out));
  }
  if (!controller.empty()) {
    SYNOD_TRY_ASSIGN(const ModuleParameters parameters,
                     chosen_module("qos_controller", controller, load_controller, modules));
    SYNOD_TRY(read_controller(parameters, out));
  }
  return {};
}

}  // namespace synod::cli
