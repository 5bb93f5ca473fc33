#include "orchestration/resources/task_state.h"

#include <string_view>

#include "platform/base/text/strings.h"

namespace synod::resources {

bool is_terminal(TaskState state) {
  switch (state) {
    case TaskState::finished:
    case TaskState::failed:
    case TaskState::killed:
    case TaskState::error:
    case TaskState::lost:
    case TaskState::dropped:
    case TaskState::gone:
    case TaskState::gone_by_operator: return true;
    case TaskState::staging:
    case TaskState::starting:
    case TaskState::running:
    case TaskState::killing:
    case TaskState::unreachable:
    case TaskState::unknown: return false;
  }
  return false;
}

bool is_for_partition_aware(TaskState state) {
  return state == TaskState::dropped || state == TaskState::unreachable ||
         state == TaskState::gone || state == TaskState::gone_by_operator ||
         state == TaskState::unknown;
}

const char* to_string(TaskState state) {
  switch (state) {
    case TaskState::starting: return "TASK_STARTING";
    case TaskState::running: return "TASK_RUNNING";
    case TaskState::finished: return "TASK_FINISHED";
    case TaskState::failed: return "TASK_FAILED";
    case TaskState::killed: return "TASK_KILLED";
    case TaskState::lost: return "TASK_LOST";
    case TaskState::staging: return "TASK_STAGING";
    case TaskState::error: return "TASK_ERROR";
    case TaskState::killing: return "TASK_KILLING";
    case TaskState::dropped: return "TASK_DROPPED";
    case TaskState::unreachable: return "TASK_UNREACHABLE";
    case TaskState::gone: return "TASK_GONE";
    case TaskState::gone_by_operator: return "TASK_GONE_BY_OPERATOR";
    case TaskState::unknown: return "TASK_UNKNOWN";
  }
  return "TASK_UNKNOWN";
}

std::string short_name(TaskState state) {
  return text::to_lower(to_string(state) + std::string_view("TASK_").size());
}

}  // namespace synod::resources
