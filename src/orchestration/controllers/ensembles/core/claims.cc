#include "orchestration/controllers/ensembles/core/claims.h"

#include <algorithm>

namespace synod::services::ensembles {

LockNeed lock_need(const Ensemble& stored, const View& view, const Decision& decision) {
  const Ensemble& next = decision.store ? *decision.store : stored;
  const bool reconfigures =
      next.proposed && view.membership && next.proposed == view.membership->version;
  LockNeed need{{stored.name, "the change of the ensemble " + stored.name, {}}};
  if (next.removed || (next.restarting == 0 && !reconfigures)) {
    return need;
  }
  need.claim.locks = {operations::voters_lock(stored.name)};
  // While one member is down, the nodes of the others must stay.
  for (const Member& member : next.members) {
    if (next.restarting != 0 && member.id != next.restarting && member.is_placed()) {
      need.claim.locks.insert(operations::shared_node_lock(member.site.agent_id));
    }
  }
  const auto answers = [&view](MemberId id) {
    const auto sight = view.members.find(id);
    return sight != view.members.end() && sight->second.report.has_value();
  };
  // Replacing a dead voter never waits.
  need.must_wait = next.restarting != 0 ? stored.restarting == 0
                                        : decision.reconfigure && view.membership &&
                                              std::ranges::all_of(view.membership->voters, answers);
  return need;
}

}  // namespace synod::services::ensembles
