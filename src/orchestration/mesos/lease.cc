#include "orchestration/mesos/lease.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

#include "orchestration/mesos/v1.h"

namespace synod::mesos {
namespace {

constexpr char lease_label[] = "synod.lease";  // milliseconds

std::optional<Duration> lease_millis(std::string_view digits) {
  std::uint32_t millis = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), millis);
  return error == std::errc() && end == digits.data() + digits.size()
             ? std::optional(Duration::millis(millis))
             : std::nullopt;
}

constexpr char lease_age_label[] = "synod.lease_age";                  // milliseconds
constexpr std::string_view renewal_from_prefix = "synod.lease_from ";  // nanoseconds

}  // namespace

void set_lease_age(Duration age, ::mesos::v1::TaskStatus* status) {
  ::mesos::v1::Label& label = *status->mutable_labels()->add_labels();
  label.set_key(lease_age_label);
  label.set_value(std::to_string(std::min<std::int64_t>(age.millis(), UINT32_MAX)));
}

std::optional<Duration> lease_age_of(const ::mesos::v1::TaskStatus& status) {
  for (const ::mesos::v1::Label& label : status.labels().labels()) {
    if (label.key() == lease_age_label) {
      return lease_millis(label.value());
    }
  }
  return std::nullopt;
}

std::string lease_renewal_from(Instant start) {
  return std::string(renewal_from_prefix) + std::to_string(start.nanos());
}

std::optional<Instant> start_in_renewal(std::string_view data) {
  if (!data.starts_with(renewal_from_prefix)) {
    return std::nullopt;
  }
  data.remove_prefix(renewal_from_prefix.size());
  std::int64_t nanos = 0;
  const bool is_number =
      std::from_chars(data.data(), data.data() + data.size(), nanos).ec == std::errc();
  return is_number ? std::optional(Instant::from_nanos(nanos)) : std::nullopt;
}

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

}  // namespace synod::mesos
