#include "orchestration/master/views/coordinator_watch.h"

namespace synod::master {

std::vector<Happening> CoordinatorWatch::see(const std::vector<CoordinatorView>& servers,
                                             WallTime now) {
  constexpr int missed_after = 2;
  std::vector<Happening> happened;
  const auto tell = [&](const char* kind, const CoordinatorView& server, const char* what) {
    happened.push_back({now, kind, "coordinator " + ports::to_string(server.endpoint) + what});
  };
  for (const CoordinatorView& server : servers) {
    const bool answers = server.state != "unreachable";
    const bool leads = server.state == "leader" || server.state == "standalone";
    const auto before = known_.find(server.endpoint);
    if (before == known_.end()) {
      known_[server.endpoint] = {answers, leads, 0};
      continue;
    }
    Known& known = before->second;
    known.silences = answers ? 0 : known.silences + 1;
    if (known.answers && known.silences >= missed_after) {
      known = {false, false, known.silences};
      tell("coordinator_lost", server, " is unresponsive");
    } else if (!known.answers && answers) {
      known.answers = true;
      tell("coordinator_back", server, " is back");
    }
    if (answers && leads && !known.leads) {
      tell("coordinator_leads", server, " is the leader");
    }
    known.leads = answers ? leads : known.leads;
  }
  return happened;
}

}  // namespace synod::master
