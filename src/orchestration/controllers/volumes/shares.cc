#include "orchestration/controllers/volumes/shares.h"

#include <algorithm>

#include "platform/access/fair_share.h"
#include "platform/access/limits.h"

namespace synod::services::volume_ops {

bool make_room_for(const Operation& operation, std::map<std::string, Operation>& all,
                   const std::function<bool(const std::string& id)>& is_running) {
  constexpr std::size_t running_max = 100;
  constexpr std::size_t ended_max = 50;
  std::vector<std::pair<std::int64_t, std::string>> ended;
  std::size_t own = 0;
  for (const auto& [id, other] : all) {
    if (!is_running(id)) {
      ended.emplace_back(other.ended_ms, id);
    } else if (access::top_of(other.place) == access::top_of(operation.place)) {
      ++own;
    }
  }
  if (!access::has_room(all.size() - ended.size(), own, running_max)) {
    return false;
  }
  std::ranges::sort(ended);
  std::vector<std::string> owners;
  owners.reserve(ended.size());
  for (const auto& [at, id] : ended) {
    owners.push_back(access::top_of(all.at(id).place));
  }
  for (const std::size_t index : access::surplus(owners, ended_max)) {
    all.erase(ended[index].second);
  }
  return true;
}

}  // namespace synod::services::volume_ops
