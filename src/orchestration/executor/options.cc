// What containerizer put into the environment of an executor, read back.
#include <charconv>
#include <sstream>

#include "orchestration/executor/node.h"
#include "platform/base/text/base64.h"
#include "platform/base/text/duration.h"

namespace synod::executor {

namespace {

// "127.0.0.1:31000=80 [::]:53=53/published/udp"
Result<std::vector<ports::MappedPort>> read_ports(const std::string& text) {
  std::vector<ports::MappedPort> ports;
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    const std::size_t equals = word.find('=');
    SYNOD_TRY_ASSIGN(const ports::HostPort at, ports::parse_host_port(word.substr(0, equals), 0));
    const std::string port = equals == std::string::npos ? "" : word.substr(equals + 1);
    ports::MappedPort open{
        {at.host, at.port}, 0, port.ends_with("/udp"), port.contains("/published")};
    std::from_chars(port.data(), port.data() + port.size(), open.inside);
    ports.push_back(std::move(open));
  }
  return ports;
}

}  // namespace

ImageCommandOptions image_from_environment(const std::map<std::string, std::string>& environment) {
  const auto text = [&environment](const char* name) {
    const auto it = environment.find(name);
    return it == environment.end() ? std::string() : it->second;
  };
  ImageCommandOptions image;
  image.bundle = text("SYNOD_BUNDLE");
  image.image_root = text("SYNOD_IMAGE_ROOT");
  image.runtime = text("SYNOD_RUNTIME");
  image.container = text("SYNOD_CONTAINER");
  image.unmounted_volumes = text("SYNOD_IMAGE_VOLUMES");
  image.stop_signal = signal_from(text("SYNOD_STOP_SIGNAL"));
  image.exposed = text("SYNOD_EXPOSED");
  image.is_held = !text("SYNOD_HOLD").empty();
  image.kept_volumes = text("SYNOD_KEPT_VOLUMES");
  image.connects = text("SYNOD_NETWORK") == "bridge";
  return image;
}

Result<Options> options_from_environment(const std::map<std::string, std::string>& environment) {
  const auto text = [&environment](const std::string& name) -> Result<std::string> {
    const auto it = environment.find(name);
    if (it == environment.end() || it->second.empty()) {
      return Error{ErrorCode::invalid_argument, name + " is not in the environment"};
    }
    return it->second;
  };
  const auto duration = [&environment](const std::string& name,
                                       Duration otherwise) -> Result<Duration> {
    const auto it = environment.find(name);
    const auto given = it == environment.end() ? otherwise : text::parse_duration(it->second);
    if (!given) {
      return Error{ErrorCode::invalid_argument, name + " is not a duration"};
    }
    return *given;
  };
  const auto otherwise_empty = [&environment](const std::string& name) {
    const auto it = environment.find(name);
    return it == environment.end() ? std::string() : it->second;
  };
  Options options;
  SYNOD_TRY_ASSIGN(options.link.framework_id, text("MESOS_FRAMEWORK_ID"));
  SYNOD_TRY_ASSIGN(options.link.executor_id, text("MESOS_EXECUTOR_ID"));
  if (const std::string own = otherwise_empty("SYNOD_EXECUTOR_ID"); !own.empty()) {
    options.link.executor_id = own;  // of a task of a group
  }
  SYNOD_TRY_ASSIGN(options.link.agent_endpoint, text("MESOS_AGENT_ENDPOINT"));
  SYNOD_TRY_ASSIGN(options.sandbox, text("MESOS_SANDBOX"));
  SYNOD_TRY_ASSIGN(options.link.recovery_timeout,
                   duration("MESOS_RECOVERY_TIMEOUT", options.link.recovery_timeout));
  SYNOD_TRY_ASSIGN(options.link.backoff_max,
                   duration("MESOS_SUBSCRIPTION_BACKOFF_MAX", options.link.backoff_max));
  SYNOD_TRY_ASSIGN(options.shutdown_grace,
                   duration("MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD", options.shutdown_grace));
  options.link.endpoint_file = otherwise_empty("SYNOD_ENDPOINT_FILE");
  options.link.token = otherwise_empty("MESOS_EXECUTOR_AUTHENTICATION_TOKEN");
  options.command_user = otherwise_empty("SYNOD_COMMAND_USER");
  options.image = image_from_environment(environment);
  options.network = otherwise_empty("SYNOD_NETWORK");
  SYNOD_TRY_ASSIGN(options.ports, read_ports(otherwise_empty("SYNOD_PORTS")));
  SYNOD_TRY_ASSIGN(options.shared_ports, read_ports(otherwise_empty("SYNOD_SHARED_PORTS")));
  options.network_file = otherwise_empty("SYNOD_NETWORK_FILE");
  options.network_directory = otherwise_empty("SYNOD_NETWORK_DIRECTORY");
  options.files_script = otherwise_empty("SYNOD_FILES_SCRIPT");
  options.image_check = text::from_base64(otherwise_empty("SYNOD_IMAGE_CHECK")).value_or("");
  options.state_directory = options.sandbox + "/.synod";
  options.environment = environment;
  options.output = take_output_options(&options.environment);
  return options;
}

}  // namespace synod::executor
