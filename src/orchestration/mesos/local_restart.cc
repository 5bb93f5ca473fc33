#include "orchestration/mesos/local_restart.h"

#include <algorithm>

#include "orchestration/mesos/v1.h"
#include "platform/json/value.h"

namespace synod::mesos {

// In `data`, which no API shows.
void request_local_restart(const LocalRestart& policy, ::mesos::v1::TaskInfo* task) {
  const json::Value fields = json::Value::object({{"after_success", policy.after_success},
                                                  {"first_ms", policy.backoff_first.millis()},
                                                  {"max_ms", policy.backoff_max.millis()}});
  task->set_data(json::to_string(json::Value::object({{"synod.restart", fields}})));
}

std::optional<LocalRestart> local_restart_of(const ::mesos::v1::TaskInfo& task) {
  const json::Value data = json::parse(task.data()).value_or({});
  const json::Value& fields = data["synod.restart"];
  if (!fields.is_object()) {
    return std::nullopt;
  }
  const auto span = [&fields](const char* name) {
    return Duration::millis(std::clamp<std::int64_t>(fields[name].as_int(), 1000, 86'400'000));
  };
  return LocalRestart{fields["after_success"].as_bool(), span("first_ms"), span("max_ms")};
}

}  // namespace synod::mesos
