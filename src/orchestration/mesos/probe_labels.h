// Labels by which a scheduler asks our executor for startup probes, and gets their results. Tasks
// without the first label are checked and reported exactly as in Mesos.
//
// Source   docs/health-checks.md.
// Threads  plain functions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "orchestration/mesos/v1.h"
#include "platform/base/instant.h"

namespace synod::mesos {

inline constexpr char startup_probes_label[] = "synod.startup_probes";  // of a task; milliseconds
inline constexpr char probe_result_label[] = "synod.probe_result";      // of a status

void request_startup_probes(Duration first_after, ::mesos::v1::TaskInfo* task);
// The delay of the first one; nullopt if the task asks for none.
std::optional<Duration> startup_probes_of(const ::mesos::v1::TaskInfo& task);

// Mesos has one health check for a task. Ours may have more, by HTTP or TCP: labels carry them.
inline constexpr std::size_t health_checks_max = 4;
void add_health_check(const ::mesos::v1::HealthCheck& check, ::mesos::v1::TaskInfo* task);
std::vector<::mesos::v1::HealthCheck> health_checks_of(const ::mesos::v1::TaskInfo& task);

// Mesos' CheckInfo has no scheme.
void request_https_check(::mesos::v1::TaskInfo* task);
bool has_https_check(const ::mesos::v1::TaskInfo& task);

// The WallTime since which its primary check passes; 0: it does not.
void set_primary_since(std::int64_t since_ms, ::mesos::v1::TaskStatus* status);
std::optional<std::int64_t> primary_since_of(const ::mesos::v1::TaskStatus& status);

void set_probe_result(const std::string& result, ::mesos::v1::TaskStatus* status);
// "GET /health returned 503"; "" unless the last probe of its health check failed.
std::string probe_result_of(const ::mesos::v1::TaskStatus& status);

}  // namespace synod::mesos
