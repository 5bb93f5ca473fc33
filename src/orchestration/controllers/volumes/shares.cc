#include "orchestration/controllers/volumes/shares.h"

#include <algorithm>

#include "platform/access/fair_share.h"
#include "platform/access/limits.h"

namespace synod::services::volume_ops {

bool make_room_for(const Operation& operation, std::map<std::string, Operation>& all,
                   const std::function<bool(const std::string& id)>& is_running) {
  constexpr std::size_t running_max = 100;
  constexpr std::size_t ended_max = 50;
  constexpr std::size_t with_copies_max = 100;
  std::vector<std::pair<std::int64_t, std::string>> ended;
  std::vector<std::pair<std::int64_t, std::string>> with_copies;
  std::size_t own = 0;
  for (const auto& [id, other] : all) {
    if (!is_running(id)) {
      (other.restore.expires_ms == 0 ? ended : with_copies).emplace_back(other.ended_ms, id);
    } else if (access::top_of(other.place) == access::top_of(operation.place)) {
      ++own;
    }
  }
  if (!access::has_room(all.size() - ended.size() - with_copies.size(), own, running_max)) {
    return false;
  }
  // The copies of a restore that is forgotten stay until somebody removes them.
  for (const auto& [some, most] : {std::pair(&ended, ended_max), {&with_copies, with_copies_max}}) {
    std::ranges::sort(*some);
    std::vector<std::string> owners;
    owners.reserve(some->size());
    for (const auto& [at, id] : *some) {
      owners.push_back(access::top_of(all.at(id).place));
    }
    for (const std::size_t index : access::surplus(owners, most)) {
      all.erase((*some)[index].second);
    }
  }
  return true;
}

}  // namespace synod::services::volume_ops
