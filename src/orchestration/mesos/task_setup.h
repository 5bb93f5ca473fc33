// What a task asks of its agent that Mesos' messages have no field for: files, init steps, a stop
// signal, the addresses of mapped ports, its image's health check.
//
// It travels as a URI of the task's command, "synod-setup://files,initSteps?BASE64". So masters
// neither show nor keep it, and an agent that is too old refuses the task and names the features.
//
// Source   docs/formats/task-setup.md.
// Threads  plain functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/base/instant.h"
#include "platform/base/result.h"

namespace mesos::v1 {
class CommandInfo;
}

namespace synod::mesos {

inline constexpr std::size_t task_files_max = 64;
inline constexpr std::size_t init_steps_max = 16;

struct TaskFile {
  enum class Kind { content, templated, secret };

  std::string path;  // absolute in an image, or relative to the sandbox
  Kind kind = Kind::content;
  std::string data = {};  // the bytes, the template, or a key of TaskSetup::secrets
  std::optional<std::uint32_t> mode = std::nullopt;
  std::string owner = {};  // "USER[:GROUP]" of the image; empty: the task's user

  friend bool operator==(const TaskFile&, const TaskFile&) = default;
};

struct InitStep {
  std::string name;
  std::vector<std::string> argv;
  Duration timeout;

  friend bool operator==(const InitStep&, const InitStep&) = default;
};

// Where one of the container's port mappings listens.
struct PortBinding {
  std::uint32_t host_port = 0;
  bool is_udp = false;
  std::string address = {};   // the only one; empty: the usual ones, or all if it is published
  bool is_published = false;  // the port need not be among the task's resources

  friend bool operator==(const PortBinding&, const PortBinding&) = default;
};

// The image's HEALTHCHECK replaces the task's health check. Times are seconds; what is not set is
// the image's.
struct ImageCheck {
  std::optional<std::uint32_t> interval;
  std::optional<std::uint32_t> timeout;
  std::optional<std::uint32_t> grace_period;
  std::optional<std::uint32_t> failures_max;  // 0: the task is never killed
  std::uint32_t healthy_after = 0;            // if the image has no check

  friend bool operator==(const ImageCheck&, const ImageCheck&) = default;
};

struct TaskSetup {
  std::vector<TaskFile> files;
  std::map<std::string, std::string> secrets;  // that files name: "pw": "shop/db-password"
  std::map<std::string, std::string> values;   // that templates may name: "port.http": "80"
  std::vector<InitStep> init_steps;
  std::string stop_signal;
  bool ignores_image_cmd = false;
  std::vector<PortBinding> ports;
  std::optional<ImageCheck> image_check;
  std::string primary_check;  // a serialized HealthCheck; empty: none

  friend bool operator==(const TaskSetup&, const TaskSetup&) = default;
};

// Adds nothing if the setup asks for nothing.
void attach_setup(const TaskSetup& setup, ::mesos::v1::CommandInfo* command);
// Empty if the command has none. unsupported: a feature of a later release; invalid_argument: it is
// malformed.
Result<TaskSetup> setup_of(const ::mesos::v1::CommandInfo& command);
bool is_setup_uri(std::string_view uri);

struct FileProblem {
  std::size_t index = 0;
  std::string field;  // "path"
  std::string text;   // "must not contain .."
};
// The first reason why a task cannot have these files.
std::optional<FileProblem> problem_with(const std::vector<TaskFile>& files, bool has_image);

// Of "SIGQUIT", "quit", "3" and "RTMIN+3".
std::optional<int> signal_number(std::string_view text);

}  // namespace synod::mesos
