#include "orchestration/mesos/lease.h"

#include <charconv>
#include <cstdint>

#include "orchestration/mesos/v1.h"

namespace synod::mesos {
namespace {

constexpr char lease_label[] = "synod.lease";  // milliseconds
constexpr std::string_view renewal_prefix = "synod.lease ";

std::optional<Duration> lease_millis(std::string_view digits) {
  std::uint32_t millis = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), millis);
  return error == std::errc() && end == digits.data() + digits.size()
             ? std::optional(Duration::millis(millis))
             : std::nullopt;
}

}  // namespace

void request_lease(Duration length, ::mesos::v1::TaskInfo* task) {
  ::mesos::v1::Label& label = *task->mutable_labels()->add_labels();
  label.set_key(lease_label);
  label.set_value(std::to_string(length.millis()));
}

// The last one counts: the scheduler adds its own behind those of the app.
std::optional<Duration> lease_of(const ::mesos::v1::TaskInfo& task) {
  std::optional<Duration> length;
  for (const ::mesos::v1::Label& label : task.labels().labels()) {
    length = label.key() == lease_label ? lease_millis(label.value()) : length;
  }
  return length;
}

std::string lease_renewal(Duration age) {
  return std::string(renewal_prefix) + std::to_string(age.millis());
}

std::optional<Duration> age_in_renewal(std::string_view data) {
  return data.starts_with(renewal_prefix) ? lease_millis(data.substr(renewal_prefix.size()))
                                          : std::nullopt;
}

}  // namespace synod::mesos
