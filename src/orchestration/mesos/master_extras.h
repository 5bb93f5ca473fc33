// What our master and our app scheduler tell each other beyond Mesos' messages.
#pragma once

namespace synod::mesos {

// Of a status whose reason has to be REASON_RECONCILIATION, but was REASON_AGENT_RESTARTED.
inline constexpr char agent_restarted_label[] = "synod.agent_restarted";

// Of the app scheduler's FrameworkInfo, so that the registry keeps it: "AGENT_ID cpus:2;mem:512" is
// what its suspended instances need on that agent.
inline constexpr char room_label[] = "synod.room";

// Likewise: the ID of a cordoned or drained agent that is to be offered to the app scheduler.
inline constexpr char cordon_exception_label[] = "synod.cordon_exception";

// Of an agent in GET_AGENTS, as protobuf: it accepts no tasks. Other clients skip the field.
inline constexpr int accepts_no_tasks_field = 1000;

}  // namespace synod::mesos
