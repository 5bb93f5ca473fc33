#include "server/main/container_logger.h"

#include <cstdio>

#include "orchestration/translate/output.h"
#include "platform/json/value.h"
#include "server/config/escaped_output.h"
#include "server/main/oversubscription.h"

namespace synod::cli {

namespace {

constexpr char logger_name[] = "org_apache_mesos_LogrotateContainerLogger";

Status set_parameter(const std::string& name, const std::string& value,
                     containerizer::RotationOptions& options) {
  const auto set_size = [&value](std::uint64_t* size) -> Status {
    SYNOD_TRY_ASSIGN(*size, translate::size_from_text(value));
    return {};
  };
  if (name == "max_stdout_size") {
    return set_size(&options.output.size_max);
  }
  if (name == "max_stderr_size") {
    return set_size(&options.errors.size_max);
  }
  if (name == "logrotate_stdout_options") {
    options.output.options = value;
  } else if (name == "logrotate_stderr_options") {
    options.errors.options = value;
  } else if (name == "logrotate_path") {
    options.program = value;
  } else if (name == "environment_variable_prefix") {
    options.variable_prefix = value;
  } else if (name != "launcher_dir" && name != "libprocess_num_worker_threads") {
    return Error{ErrorCode::unsupported, "unknown parameter"};
  }
  return {};
}

}  // namespace

Result<containerizer::RotationOptions> rotation_from(const std::string& logger,
                                                     const std::string& modules) {
  containerizer::RotationOptions options;
  if (!logger.empty() && logger != logger_name) {
    return Error{ErrorCode::unsupported,
                 "--container_logger: the only supported logger is " + std::string(logger_name)};
  }
  options.enabled = !logger.empty();
  if (modules.empty()) {
    return options;
  }
  const auto parsed = json::parse(modules);
  if (!parsed || !parsed->is_object()) {
    return Error{ErrorCode::invalid_argument, "--modules is not a JSON object"};
  }
  for (const json::Value& library : (*parsed)["libraries"].items()) {
    for (const json::Value& module : library["modules"].items()) {
      const std::string name(module["name"].as_string());
      if (name == fixed_estimator || name == load_controller) {
        continue;
      }
      if (name != logger_name) {
        stdio::println(stderr, "synod agent: --modules: {} has no effect", name);
        continue;
      }
      for (const json::Value& parameter : module["parameters"].items()) {
        const std::string key(parameter["key"].as_string());
        const Status set = set_parameter(key, std::string(parameter["value"].as_string()), options);
        if (!set) {
          return Error{set.error().code, "--modules: " + key + ": " + set.error().message};
        }
      }
    }
  }
  return options;
}

}  // namespace synod::cli
