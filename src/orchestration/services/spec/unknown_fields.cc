#include "orchestration/services/spec/unknown_fields.h"

#include <algorithm>
#include <optional>

#include "orchestration/services/spec/app_parts.h"
#include "platform/base/nearest.h"

namespace synod::services {
namespace {

struct ForeignField {
  std::string_view name;
  std::string_view ours;  // applies where its first element is a known field
};

constexpr ForeignField foreign_fields[] = {
    {"replicas", "instances"},
    {"count", "instances"},
    {"replicas", "scaling.instances"},
    {"instances", "scaling.instances"},
    {"memory", "mem"},
    {"cpu", "cpus"},
    {"resources", "cpus"},
    {"limits", "resourceLimits"},
    {"image", "container.docker.image"},
    {"image", "docker.image"},
    {"image", "run.docker.image"},
    {"volumes", "container.volumes"},
    {"command", "cmd"},
    {"command", "exec.command.shell"},
    {"cmd", "exec.command.shell"},
    {"command", "run.cmd"},
    {"cmd", "run.cmd"},
    {"environment", "env"},
    {"env", "environment"},
    {"name", "id"},
    {"livenessProbe", "healthChecks"},
    {"readinessProbe", "healthChecks"},
    {"periodSeconds", "intervalSeconds"},
    {"interval", "intervalSeconds"},
    {"timeout", "timeoutSeconds"},
    {"initialDelaySeconds", "delaySeconds"},
    {"failureThreshold", "maxConsecutiveFailures"},
    {"strategy", "upgradeStrategy"},
    {"maxSurge", "maximumOverCapacity"},
    {"maxUnavailable", "minimumHealthCapacity"},
    {"minReadySeconds", "minHealthySeconds"},
    {"terminationGracePeriodSeconds", "taskKillGracePeriodSeconds"},
    {"depends_on", "dependencies"},
    {"max_attempts", "maxAttempts"},
    {"host_ip", "hostIp"},
    {"cron", "schedules"},
};

// Marathon has these, so they are no misspellings.
constexpr std::string_view unsupported_fields[] = {"gpus", "tty"};

std::optional<std::string> intended_field(std::string_view name,
                                          const std::vector<std::string>& known) {
  if (std::count(std::begin(unsupported_fields), std::end(unsupported_fields), name) != 0) {
    return std::nullopt;
  }
  for (const ForeignField& field : foreign_fields) {
    const std::string_view first = field.ours.substr(0, field.ours.find('.'));
    if (field.name == name && std::ranges::contains(known, first)) {
      return std::string(field.ours);
    }
  }
  return nearest(name, known);
}

}  // namespace

std::string unknown_field_text(std::string_view name, const std::vector<std::string>& known) {
  const auto intended = intended_field(name, known);
  return intended ? "is not a known field; did you mean \"" + *intended + "\"?"
                  : "is not supported";
}

bool is_misspelled_setting(std::string_view name, const json::Value& value,
                           const std::vector<std::string>& known) {
  return (value.is_number() || value.kind() == json::Value::Kind::boolean) &&
         intended_field(name, known).has_value();
}

Fault not_allowed(std::string path, std::string allowed) {
  return {std::move(path), "error.unknown.enum.literal", true, false, std::move(allowed)};
}

void reject_unknown_fields(const json::Value& object, const std::string& path,
                           const std::vector<std::string>& known, Faults* faults) {
  for (const auto& [name, value] : object.members()) {
    if (!says_nothing(value) && faults->size() < faults_told_max &&
        !std::ranges::contains(known, name)) {
      faults->push_back({(path + "/").append(name), unknown_field_text(name, known), false, true});
    }
  }
}

}  // namespace synod::services
