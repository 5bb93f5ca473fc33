// States of tasks: the wire's enumeration to the cores' and back.
#pragma once

#include "orchestration/resources/task_state.h"

namespace mesos::v1 {
enum TaskState : int;
}  // namespace mesos::v1

namespace synod::translate {

resources::TaskState task_state_from(::mesos::v1::TaskState state);
::mesos::v1::TaskState message_of(resources::TaskState state);

}  // namespace synod::translate
