#include "orchestration/containerizer/images/health_check.h"

#include <algorithm>

#include "orchestration/mesos/v1.h"

namespace synod::containerizer {
namespace {

double check_seconds(const std::optional<std::uint32_t>& given, const json::Value& nanoseconds,
                     double otherwise) {
  if (given) {
    return *given;
  }
  return nanoseconds.as_double() > 0 ? nanoseconds.as_double() / 1e9 : otherwise;
}

}  // namespace

Result<::mesos::v1::HealthCheck> image_health_check(const json::Value& config,
                                                    const mesos::ImageCheck& overrides) {
  constexpr double usual_seconds = 30;
  constexpr std::int64_t usual_retries = 3;
  const json::Value& given = config["Healthcheck"];
  const json::Value::Array& test = given["Test"].items();
  const std::string_view form = test.empty() ? "NONE" : test.front().as_string();
  ::mesos::v1::HealthCheck check;
  if (form == "NONE") {
    check.set_delay_seconds(overrides.healthy_after);
    check.set_interval_seconds(3600);
    return check;
  }
  if ((form != "CMD" && form != "CMD-SHELL") || test.size() < 2) {
    return Error{ErrorCode::invalid_argument, "the image's HEALTHCHECK has no command"};
  }
  json::Value::Array words;
  if (form == "CMD-SHELL") {
    const json::Value::Array& shell = config["Shell"].items();
    words = shell.empty() ? json::Value::Array{"/bin/sh", "-c"} : shell;
  }
  words.insert(words.end(), test.begin() + 1, test.end());
  check.set_type(::mesos::v1::HealthCheck::COMMAND);
  check.mutable_command()->set_shell(false);
  check.mutable_command()->set_value(std::string(words.front().as_string()));
  for (const json::Value& word : words) {
    check.mutable_command()->add_arguments(std::string(word.as_string()));
  }
  check.set_interval_seconds(check_seconds(overrides.interval, given["Interval"], usual_seconds));
  check.set_delay_seconds(check.interval_seconds());
  check.set_timeout_seconds(check_seconds(overrides.timeout, given["Timeout"], usual_seconds));
  check.set_grace_period_seconds(check_seconds(overrides.grace_period, given["StartPeriod"], 0));
  const std::int64_t retries = std::min<std::int64_t>(given["Retries"].as_int(), UINT32_MAX);
  const std::uint32_t failures = overrides.failures_max.value_or(
      static_cast<std::uint32_t>(retries > 0 ? retries : usual_retries));
  check.set_consecutive_failures(failures == 0 ? UINT32_MAX : failures);
  return check;
}

}  // namespace synod::containerizer
