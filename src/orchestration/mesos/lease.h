// A task with a lease runs only while its agent hears from a master. The agent renews the lease by
// a MESSAGE to our executor, which stops the task when it expires: so also when the agent is dead.
//
// Source   docs/nodes.md.
// Threads  plain functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "platform/base/instant.h"

namespace mesos::v1 {
class TaskInfo;
}

namespace synod::mesos {

void request_lease(Duration length, ::mesos::v1::TaskInfo* task);
// Its length; nullopt if the task has none.
std::optional<Duration> lease_of(const ::mesos::v1::TaskInfo& task);

// The data of the MESSAGE: the agent heard from a master `age` ago.
std::string lease_renewal(Duration age);
// nullopt for any other message.
std::optional<Duration> age_in_renewal(std::string_view data);

}  // namespace synod::mesos
