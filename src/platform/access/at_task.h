// What may be done beside one task, and how a master tells an agent for which it has judged.
//
// The master names the right that the caller has and the executor that runs the task; the agent
// holds the call to that container. It believes this of its master alone, who shows its stream.
//
// Purity  Functions of their arguments.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "platform/access/access.h"

namespace synod::access {

// "RIGHT/FRAMEWORK/EXECUTOR": no id holds a slash.
inline constexpr char at_task_header[] = "Synod-At-Task";

// The caller's principal, percent-encoded, for the agent's own --acls. Absent: they have none.
inline constexpr char principal_header[] = "Synod-Principal";

struct AtTask {
  Right right = Right::see;
  std::string framework;
  std::string executor;

  friend bool operator==(const AtTask&, const AtTask&) = default;
};
std::string to_string(const AtTask& at);
// nullopt: no master has written this.
std::optional<AtTask> at_task_of(std::string_view text);

// What a call of Mesos' agent API needs at its task's place, by its name. `is_beside`: it means a
// command that somebody runs beside the task. `own`: the call is about no one task.
Right right_at_task(std::string_view call, bool is_beside);
// Whether the agent's call of this type changes nothing.
bool is_read_call(std::string_view call);

}  // namespace synod::access
