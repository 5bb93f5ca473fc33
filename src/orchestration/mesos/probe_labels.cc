#include "orchestration/mesos/probe_labels.h"

#include <charconv>
#include <cstdint>

namespace synod::mesos {
namespace {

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

void set_probe_result(const std::string& result, ::mesos::v1::TaskStatus* status) {
  add_probe_label(probe_result_label, result, status->mutable_labels());
}

std::string probe_result_of(const ::mesos::v1::TaskStatus& status) {
  return probe_label(status.labels(), probe_result_label);
}

}  // namespace synod::mesos
