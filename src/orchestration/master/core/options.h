// What the master's core is told when it begins.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "orchestration/allocator/allocator.h"
#include "orchestration/master/core/types.h"
#include "platform/base/planted_tasks.h"

namespace synod::master::core {

struct Options {
  std::string master_id;  // prefix of all ids minted here: a random UUID per process
  Leadership leadership;
  // An agent that answered none of so many pings is given up: what ran there may start elsewhere.
  Duration agent_ping_timeout = Duration::seconds(4);
  std::uint32_t agent_ping_timeouts_max = 5;
  // So is one that does not come back within this time after another master began to lead.
  Duration agent_reregister_timeout = Duration::seconds(15);
  // Frameworks have this long at least, for their tasks end if they do not come back.
  Duration framework_reregister_timeout = Duration::seconds(600);
  // While most agents are silent at once none is given up before it was silent for so long: then it
  // is rather the network that is ill. 0: each is judged by its own silence alone. The second is
  // for those that are to come back after another master began to lead.
  Duration outage_patience = Duration::seconds(120);
  Duration reregister_outage_patience = Duration::seconds(120);
  std::optional<Duration> offer_timeout;
  std::set<std::string> role_whitelist;  // empty: every role
  bool root_submissions = true;
  std::string region;  // of the master; "": every agent is near
  std::size_t completed_frameworks_max = 50;
  std::size_t completed_tasks_per_framework_max = 1000;
  std::size_t unreachable_tasks_per_framework_max = 1000;
  // Agents that are unreachable, or gone, are forgotten when so old, or beyond so many of each.
  Duration lost_agent_age_max = Duration::seconds(std::int64_t{14} * 86'400);
  std::size_t lost_agents_max = 102'400;
  Duration lost_agents_interval = Duration::seconds(900);  // between looks at them
  // The allocator's: interval, mode, minimum offer, gathering.
  allocator::Options allocator;
  PlantedTaskBug planted = PlantedTaskBug::none;
};

}  // namespace synod::master::core
