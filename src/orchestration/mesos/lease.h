// A task with a lease runs only while a master answers its agent. The agent passes each renewal on
// by a MESSAGE to our executor. Both stop the task when the lease expires, so either may hang.
//
// Source   docs/decisions/scheduler.md.
// Threads  plain functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "platform/base/instant.h"

namespace mesos::v1 {
class TaskInfo;
class TaskStatus;
}  // namespace mesos::v1

namespace synod::mesos {

void request_lease(Duration length, ::mesos::v1::TaskInfo* task);
// Its length; nullopt if the task has none.
std::optional<Duration> lease_of(const ::mesos::v1::TaskInfo& task);

// A PONG that answers no PING asks for a renewal.
inline constexpr std::uint64_t lease_request_number = 0;

// Of a task whose agent is not registered: no master has renewed its leases for so long.
void set_lease_age(Duration age, ::mesos::v1::TaskStatus* status);
std::optional<Duration> lease_age_of(const ::mesos::v1::TaskStatus& status);

// The data of the MESSAGE: the lease counts from this time of the machine's clock.
std::string lease_renewal_from(Instant start);
std::optional<Instant> start_in_renewal(std::string_view data);

}  // namespace synod::mesos
