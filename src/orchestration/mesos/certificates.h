// How agents ask for certificates of tasks that are placed on them.
//
// {"stream_id":…, "framework":…, "task":…, "key":PEM} is answered by {"certificate":PEM,
// "authority":PEM}. The key is the public one: the other never leaves the agent.
#pragma once

namespace synod::mesos {

inline constexpr char agent_certificates_path[] = "/synod/v1/agent/certificates";

}  // namespace synod::mesos
