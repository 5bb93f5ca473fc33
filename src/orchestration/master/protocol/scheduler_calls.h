// Calls of frameworks: the rules on their form, and what the core hears of them.
//
// Source   Mesos 1.11: docs/scheduler-http-api.md; master/validation.cpp, `scheduler::call`.
#pragma once

#include <optional>
#include <string>

#include "orchestration/master/core/events.h"

namespace mesos::v1 {
class FrameworkInfo;
class Labels;
namespace scheduler {
class Call;
}
}  // namespace mesos::v1

namespace synod::master {

// nullopt if the call is well formed, else what the 400 says.
std::optional<std::string> call_error(const ::mesos::v1::scheduler::Call& call);

// Preconditions: call_error() found nothing; the type is SUBSCRIBE.
core::Subscribe subscription_of(const ::mesos::v1::scheduler::Call& call, core::Stream stream);

// The event of any other call; nullopt for those that are answered 202 and have no effect here
// (REQUEST, operation acknowledgements). Precondition: call_error() found nothing.
std::optional<core::EventBody> event_of(const ::mesos::v1::scheduler::Call& call);
// False: of a type that this master does not know (501).
bool is_known(const ::mesos::v1::scheduler::Call& call);

core::FrameworkInfo framework_info_of(const ::mesos::v1::FrameworkInfo& info);

// The job of which a task with these labels says that it is a run; "" if none.
std::string job_in(const ::mesos::v1::Labels& labels);

}  // namespace synod::master
