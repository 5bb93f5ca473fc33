// What may become of a task: the one enumeration that all cores decide by.
//
// Source  Mesos 1.11, include/mesos/v1/mesos.proto. The numbers are the wire's; the agent's journal
//         stores them too, so they are frozen.
#pragma once

#include <array>
#include <cstdint>
#include <string>

namespace synod::resources {

enum class TaskState : std::uint8_t {
  starting = 0,
  running = 1,
  finished = 2,
  failed = 3,
  killed = 4,
  lost = 5,
  staging = 6,
  error = 7,
  killing = 8,
  dropped = 9,
  unreachable = 10,
  gone = 11,
  gone_by_operator = 12,
  unknown = 13,
};

inline constexpr std::array every_task_state = {
    TaskState::starting,         TaskState::running, TaskState::finished,    TaskState::failed,
    TaskState::killed,           TaskState::lost,    TaskState::staging,     TaskState::error,
    TaskState::killing,          TaskState::dropped, TaskState::unreachable, TaskState::gone,
    TaskState::gone_by_operator, TaskState::unknown};

// No later state follows.
bool is_terminal(TaskState state);
// Told only to frameworks that are PARTITION_AWARE; all others hear `lost` instead.
bool is_for_partition_aware(TaskState state);

// "TASK_GONE_BY_OPERATOR"
const char* to_string(TaskState state);
// "gone_by_operator"
std::string short_name(TaskState state);

}  // namespace synod::resources
