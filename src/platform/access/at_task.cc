#include "platform/access/at_task.h"

#include "platform/access/rights.h"

namespace synod::access {

std::string to_string(const AtTask& at) {
  return std::string(to_string(at.right)) + "/" + at.framework + "/" + at.executor;
}

std::optional<AtTask> at_task_of(std::string_view text) {
  const std::size_t first = text.find('/');
  const std::size_t second = first == std::string_view::npos ? first : text.find('/', first + 1);
  if (second == std::string_view::npos || text.find('/', second + 1) != std::string_view::npos) {
    return std::nullopt;
  }
  const auto right = right_of(text.substr(0, first));
  AtTask at{right.value_or(Right::see), std::string(text.substr(first + 1, second - first - 1)),
            std::string(text.substr(second + 1))};
  return right && !at.framework.empty() && !at.executor.empty() ? std::optional(std::move(at))
                                                                : std::nullopt;
}

Right right_at_task(std::string_view call, bool is_beside) {
  if (call == "LAUNCH_NESTED_CONTAINER_SESSION" || call == "ATTACH_CONTAINER_INPUT") {
    return Right::enter;
  }
  // What somebody types beside a task and is told is for those who could do the same.
  if (call == "ATTACH_CONTAINER_OUTPUT") {
    return is_beside ? Right::enter : Right::read;
  }
  if (call == "LIST_FILES" || call == "READ_FILE" || call == "WAIT_CONTAINER" ||
      call == "WAIT_NESTED_CONTAINER") {
    return Right::read;
  }
  const bool ends = call == "KILL_CONTAINER" || call == "KILL_NESTED_CONTAINER" ||
                    call == "REMOVE_CONTAINER" || call == "REMOVE_NESTED_CONTAINER";
  return ends ? Right::change : Right::own;
}

bool is_read_call(std::string_view call) {
  return call.starts_with("GET_") || call == "LIST_FILES" || call == "READ_FILE";
}

}  // namespace synod::access
