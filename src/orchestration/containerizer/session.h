// A command beside a task that runs already: in its sandbox, with its user and environment; or in
// its container, if it has one. Its cgroup (debugging/command_cgroup.h) must have been made.
//
// Source   Mesos 1.11, docs/nested-container-and-task-group.md (LAUNCH_NESTED_CONTAINER_SESSION);
//          runc-exec(8).
// Purity   Same task and wish, same process.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "orchestration/containerizer/plan.h"

namespace synod::containerizer {

struct SessionWish {
  std::string id;
  const ::mesos::v1::CommandInfo& command;
  std::optional<ports::TerminalSize> terminal;  // else pipes for 0, 1 and 2
  // The task's own, as its process was given it. A container keeps its own.
  std::map<std::string, std::string> environment;
  // A process of the task: without a container the command sees the same files, also those that
  // tell it names of apps.
  std::int64_t beside = 0;
  std::string debug_image = {};  // as image_root_from_bundle() names it
};

// In place of a program in a container: sends its first process the signal that follows; runs the
// command of one that is held; runs the agent's tar.
inline constexpr char signal_command[] = "synod:signal";
inline constexpr char held_command[] = "synod:main";
inline constexpr char tar_command[] = "synod:tar";
// Connects its input and output to the task's port that follows. With one more word it only checks
// that this is allowed.
inline constexpr char connect_command[] = "synod:connect";
// Followed by an image and a command, which runs in a second container in the task's namespaces.
inline constexpr char debug_command[] = "synod:debug";

// invalid_argument, unsupported: what of the wish cannot be given, by name.
Result<ports::ProcessSpec> plan_session(const Options& options, const Request& task,
                                        const SessionWish& wish);

// By the first the processes of one session are found, by the second those that a killed agent has
// left: its value is the agent's id.
inline constexpr char session_variable[] = "SYNOD_SESSION";
inline constexpr char session_agent_variable[] = "SYNOD_SESSION_AGENT";

}  // namespace synod::containerizer
