#include "orchestration/mesos/probe_labels.h"

#include <charconv>
#include <cstdint>

#include "platform/base/text/base64.h"

namespace synod::mesos {
namespace {

constexpr char health_check_label[] = "synod.health_check";
constexpr char primary_since_label[] = "synod.primary_since";
constexpr char check_scheme_label[] = "synod.check_scheme";

void add_probe_label(const char* key, const std::string& value, ::mesos::v1::Labels* labels) {
  ::mesos::v1::Label& label = *labels->add_labels();
  label.set_key(key);
  label.set_value(value);
}

std::string probe_label(const ::mesos::v1::Labels& labels, std::string_view key) {
  for (const ::mesos::v1::Label& label : labels.labels()) {
    if (label.key() == key) {
      return label.value();
    }
  }
  return "";
}

}  // namespace

void request_startup_probes(Duration first_after, ::mesos::v1::TaskInfo* task) {
  add_probe_label(startup_probes_label, std::to_string(first_after.millis()),
                  task->mutable_labels());
}

std::optional<Duration> startup_probes_of(const ::mesos::v1::TaskInfo& task) {
  const std::string text = probe_label(task.labels(), startup_probes_label);
  std::uint32_t millis = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), millis);
  return error == std::errc() && end == text.data() + text.size()
             ? std::optional(Duration::millis(millis))
             : std::nullopt;
}

void add_health_check(const ::mesos::v1::HealthCheck& check, ::mesos::v1::TaskInfo* task) {
  if (task->has_health_check()) {
    add_probe_label(health_check_label, text::to_base64(check.SerializeAsString()),
                    task->mutable_labels());
  } else {
    *task->mutable_health_check() = check;
  }
}

// No command by a label: the agent has not checked as whom it would run.
std::vector<::mesos::v1::HealthCheck> health_checks_of(const ::mesos::v1::TaskInfo& task) {
  using Check = ::mesos::v1::HealthCheck;
  if (!task.has_health_check()) {
    return {};
  }
  std::vector<Check> checks = {task.health_check()};
  for (const ::mesos::v1::Label& label : task.labels().labels()) {
    Check check;
    if (label.key() == health_check_label && checks.size() < health_checks_max &&
        check.ParsePartialFromString(text::from_base64(label.value()).value_or("")) &&
        (check.type() == Check::HTTP || check.type() == Check::TCP)) {
      checks.push_back(std::move(check));
    }
  }
  return checks;
}

void request_https_check(::mesos::v1::TaskInfo* task) {
  add_probe_label(check_scheme_label, "https", task->mutable_labels());
}

bool has_https_check(const ::mesos::v1::TaskInfo& task) {
  return probe_label(task.labels(), check_scheme_label) == "https";
}

void set_primary_since(std::int64_t since_ms, ::mesos::v1::TaskStatus* status) {
  add_probe_label(primary_since_label, std::to_string(since_ms), status->mutable_labels());
}

std::optional<std::int64_t> primary_since_of(const ::mesos::v1::TaskStatus& status) {
  const std::string text = probe_label(status.labels(), primary_since_label);
  std::int64_t millis = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), millis);
  return error == std::errc() && millis >= 0 && millis < INT64_MAX / 2 ? std::optional(millis)
                                                                       : std::nullopt;
}

void set_probe_result(const std::string& result, ::mesos::v1::TaskStatus* status) {
  add_probe_label(probe_result_label, result, status->mutable_labels());
}

std::string probe_result_of(const ::mesos::v1::TaskStatus& status) {
  return probe_label(status.labels(), probe_result_label);
}

}  // namespace synod::mesos
