#include "coordination/coordinator/edge/facts.h"

namespace synod::coordinator {

bool list_more(const std::map<SessionId, znode::Session>& sessions,
               std::vector<SessionFacts>* listed, std::size_t most) {
  // Goes on within the last one that is listed, if it is still there.
  auto it = listed->empty() ? sessions.begin() : sessions.lower_bound(listed->back().id);
  for (std::size_t count = 0; it != sessions.end(); ++it) {
    const auto& [id, session] = *it;
    if (listed->empty() || listed->back().id != id) {
      listed->push_back({id, session.timeout_ms, {}});
      ++count;
    }
    std::set<std::string>& paths = listed->back().ephemerals;
    auto path = paths.empty() ? session.ephemerals.begin()
                              : session.ephemerals.upper_bound(*paths.rbegin());
    for (; path != session.ephemerals.end() && count < most; ++path, ++count) {
      paths.insert(paths.end(), *path);
    }
    if (count >= most) {
      return true;
    }
  }
  return false;
}

}  // namespace synod::coordinator
