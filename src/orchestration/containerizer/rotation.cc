#include "orchestration/containerizer/rotation.h"

#include <optional>

#include "orchestration/mesos/v1.h"
#include "orchestration/translate/output.h"

namespace synod::containerizer {

namespace {

namespace v1 = ::mesos::v1;

std::string value_of(const v1::Labels& labels, const char* name) {
  for (const v1::Label& label : labels.labels()) {
    if (label.key() == name) {
      return label.value();
    }
  }
  return "";
}

// By the label and the operator; nullopt: one file that grows.
std::optional<StreamRotation> usual(const RotationOptions& options, const StreamRotation& stream,
                                    const std::string& label) {
  const auto kept = translate::kept_output_from(label);
  if (!kept || (label == translate::output_as_usual && options.enabled)) {
    return options.enabled ? std::optional(stream) : std::nullopt;
  }
  if (kept->file_size_max == 0) {
    return std::nullopt;
  }
  return StreamRotation{kept->file_size_max, "rotate " + std::to_string(kept->files - 1)};
}

}  // namespace

std::map<std::string, std::string> rotation_environment(const RotationOptions& options,
                                                        const v1::CommandInfo& command,
                                                        const v1::Labels& labels) {
  const std::string label = value_of(labels, translate::output_label);
  std::map<std::string, std::string> told;
  for (const std::string stream : {"STDOUT", "STDERR"}) {
    const StreamRotation& own = stream == "STDERR" ? options.errors : options.output;
    std::optional<StreamRotation> rotation = usual(options, own, label);
    for (const auto& variable : command.environment().variables()) {
      if (!rotation) {
        break;  // nobody rotates here: as in Mesos, a size alone changes nothing
      }
      if (variable.name() == options.variable_prefix + "MAX_" + stream + "_SIZE") {
        const auto size = translate::size_from_text(variable.value());
        rotation->size_max = size ? *size : rotation->size_max;
      } else if (variable.name() == options.variable_prefix + "LOGROTATE_" + stream + "_OPTIONS") {
        rotation->options = variable.value();
      }
    }
    if (rotation && rotation->size_max != 0) {
      told["SYNOD_ROTATE_" + stream] = std::to_string(rotation->size_max) + " " + rotation->options;
      told["SYNOD_LOGROTATE"] = options.program;
    }
  }
  return told;
}

}  // namespace synod::containerizer
