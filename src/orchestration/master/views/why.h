// Why an agent, a framework or a task is not as it should be, in the shape that the scheduler of
// apps has for apps: one for the page and for our own commands.
//
// Format   docs/formats/console.md, "Why".
// Threads  plain functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "orchestration/master/core/view.h"
#include "platform/json/writer.h"

namespace synod::master {

struct Why {
  std::string kind;
  bool is_bad = true;  // else it is on its way, or wanted so
  std::string text;    // to be read after "because"; no final stop
  std::string next = {};
  std::int64_t next_at_ms = 0;
};

// A member of an object that is open; null if there is none.
void write_why(json::Writer& out, const std::optional<Why>& why);

// Whether nobody knows at present what is on the agent: it does not answer, or is not back yet.
bool is_silent(const core::AgentView& agent);
std::optional<Why> why_of(const core::AgentView& agent);
std::optional<Why> why_of(const core::LostAgentRecord& agent);
std::optional<Why> why_of(const core::FrameworkView& framework);

// What of a task its reason is made of.
struct TaskTold {
  core::TaskState state = core::TaskState::staging;
  std::string message;    // of its last status
  std::string progress;   // of its launch
  std::string last_line;  // that it printed
  std::optional<bool> healthy;
};
std::optional<Why> why_of(const TaskTold& task);

}  // namespace synod::master
