#include "orchestration/master/api/lowest_release.h"

#include <algorithm>

#include "orchestration/mesos/internal.pb.h"

namespace synod::master {

std::string release_of(const mesos::internal::Versions& versions) {
  for (const char* release : gated_releases) {
    if (std::ranges::contains(versions.features(), release)) {
      return release;
    }
  }
  return "";
}

operations::LowestRelease lowest_release(const core::View& view) {
  operations::LowestRelease lowest;
  const auto count = [&lowest](const auto& agent, const char* what) {
    if (agent.release != gated_release) {
      // Earlier masters recorded none.
      lowest.lower_to(agent.release.empty() ? previous_release : agent.release,
                      "the agent at " + agent.ip + what);
    }
  };
  for (const auto& agent : view.agents) {
    count(*agent->info, agent->info->release.empty() ? " has not registered with this release yet"
                                                     : " runs an earlier release");
  }
  for (const core::LostAgentRecord& agent : view.unreachable) {
    count(agent, " is unreachable, and has not been upgraded; bring it back or remove it");
  }
  return lowest;
}

}  // namespace synod::master
