#include "orchestration/translate/task_state.h"

#include "orchestration/mesos/v1.h"

namespace synod::translate {

namespace v1 = ::mesos::v1;
using resources::TaskState;

// The numbers are the same; a message's enumeration is closed, so that no other can arrive.
static_assert(static_cast<int>(TaskState::starting) == v1::TASK_STARTING);
static_assert(static_cast<int>(TaskState::running) == v1::TASK_RUNNING);
static_assert(static_cast<int>(TaskState::finished) == v1::TASK_FINISHED);
static_assert(static_cast<int>(TaskState::failed) == v1::TASK_FAILED);
static_assert(static_cast<int>(TaskState::killed) == v1::TASK_KILLED);
static_assert(static_cast<int>(TaskState::lost) == v1::TASK_LOST);
static_assert(static_cast<int>(TaskState::staging) == v1::TASK_STAGING);
static_assert(static_cast<int>(TaskState::error) == v1::TASK_ERROR);
static_assert(static_cast<int>(TaskState::killing) == v1::TASK_KILLING);
static_assert(static_cast<int>(TaskState::dropped) == v1::TASK_DROPPED);
static_assert(static_cast<int>(TaskState::unreachable) == v1::TASK_UNREACHABLE);
static_assert(static_cast<int>(TaskState::gone) == v1::TASK_GONE);
static_assert(static_cast<int>(TaskState::gone_by_operator) == v1::TASK_GONE_BY_OPERATOR);
static_assert(static_cast<int>(TaskState::unknown) == v1::TASK_UNKNOWN);

TaskState task_state_from(v1::TaskState state) { return static_cast<TaskState>(state); }
v1::TaskState message_of(TaskState state) { return static_cast<v1::TaskState>(state); }

}  // namespace synod::translate
