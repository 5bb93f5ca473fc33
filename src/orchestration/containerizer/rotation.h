// How much of a container's output is kept, and how its executor is told.
//
// Source  Mesos 1.11, docs/logging.md, slave/container_loggers/lib_logrotate.hpp: names, defaults.
// Purity  Plain functions.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace mesos::v1 {
class CommandInfo;
class Labels;
}  // namespace mesos::v1

namespace synod::containerizer {

struct StreamRotation {
  std::uint64_t size_max = 10 << 20;
  std::string options;  // of logrotate: "rotate 5\ncompress"
};

// What the operator wants of every container.
struct RotationOptions {
  bool enabled = false;
  StreamRotation output;
  StreamRotation errors;
  std::string program = "logrotate";
  // A task may say otherwise in its environment: PREFIX + MAX_STDOUT_SIZE and so on.
  std::string variable_prefix = "CONTAINER_LOGGER_";
};

// Variables for the executor (orchestration/executor/output.h). The most particular wish counts:
// the command's variables, then the task's label (orchestration/translate/output.h), then
// `options`.
std::map<std::string, std::string> rotation_environment(const RotationOptions& options,
                                                        const ::mesos::v1::CommandInfo& command,
                                                        const ::mesos::v1::Labels& labels);

}  // namespace synod::containerizer
