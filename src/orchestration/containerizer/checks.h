// What of a task's checks the command executor cannot do, by name.
#pragma once

#include <optional>
#include <string>

namespace mesos::v1 {
class TaskInfo;
}  // namespace mesos::v1

namespace synod::containerizer {

// Of a command task; a framework's own executor does its checks itself.
std::optional<std::string> unsupported_checks(const ::mesos::v1::TaskInfo& task);

// It has a check by HTTP or TCP, which needs a network to reach it by.
bool is_asked_by_network(const ::mesos::v1::TaskInfo& task);

}  // namespace synod::containerizer
