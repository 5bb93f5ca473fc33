// What the core says, as messages of the wire.
//
// Source   Mesos 1.11: docs/scheduler-http-api.md, events; src/orchestration/mesos/internal.proto.
#pragma once

#include <string>

#include "orchestration/master/core/effects.h"
#include "orchestration/master/model/identity.h"
#include "orchestration/mesos/encoding.h"
#include "platform/base/bytes.h"

namespace mesos::v1 {
class Task;
class TaskStatus;
}  // namespace mesos::v1

namespace synod::master {

inline constexpr std::int64_t heartbeat_seconds = 15;

// The payload of one record to a framework. `framework` is the stream's: offers name it.
Bytes framework_event(const core::ToFramework& effect, const core::FrameworkId& framework,
                      const Identity& master, mesos::Encoding encoding);
Bytes heartbeat_event(mesos::Encoding encoding);

// The payload of one record to an agent. `stream_id` names the stream in its calls.
// Whom an agent answers.
struct AgentRights {
  bool by_masters_only = false;      // rights are on
  std::string open_to = "everyone";  // until then: access::Book::local

  friend bool operator==(const AgentRights&, const AgentRights&) = default;
};
// `walls`: of a launch, what its place allows (platform/access/limits.h).
Bytes agent_event(const core::ToAgent& effect, const std::string& stream_id, const Identity& master,
                  const AgentRights& rights = {}, const std::string& walls = "");
// They are others than before.
Bytes agent_rights(const core::Leadership& leadership, const AgentRights& rights);
// The only record of a stream that is refused before the core hears of it.
Bytes agent_refusal(const core::Leadership& leadership, int reason, const std::string& message);

void fill(const core::TaskStatus& status, ::mesos::v1::TaskStatus& out);

}  // namespace synod::master
