#include "orchestration/controllers/nodes/core/spread.h"

namespace synod::nodes {
namespace {

const Machine unknown_machine;

const Machine& machine_at(const Records& records, const std::string& host) {
  const auto found = records.machines.find(host);
  return found == records.machines.end() ? unknown_machine : found->second;
}

// Never into another region: every write would wait for the link between them.
bool may_move_for_zones(const Machine& from, const Machine& to) {
  return !from.zone.empty() && !to.zone.empty() && from.region == to.region;
}

}  // namespace

Rank rank_among(const Records& records, const Hosts& voters, const std::string& host) {
  const Machine& own = machine_at(records, host);
  bool is_remote = false;
  bool shares_region = own.region.empty();
  int crowding = own.zone.empty() ? 1 : 0;  // an unknown zone is between an empty and a used one
  for (const std::string& voter : voters) {
    const Machine& other = machine_at(records, voter);
    if (voter != host && !other.zone.empty()) {
      (other.region == own.region ? shares_region : is_remote) = true;
      crowding += other.region == own.region && other.zone == own.zone ? 2 : 0;
    }
  }
  const auto node = records.nodes.find(host);
  return {node == records.nodes.end() ? Preference::automatic : node->second.preference,
          is_remote && !shares_region, crowding};
}

std::optional<Move> best_move(const Records& records, const Hosts& voters,
                              const Hosts& candidates) {
  std::optional<Move> best;
  std::tuple<int, int, int> best_gain;
  for (const std::string& from : voters) {
    if (!records.nodes.contains(from)) {
      continue;
    }
    Hosts others = voters;
    std::erase(others, from);
    const Rank before = rank_among(records, others, from);
    for (const std::string& to : candidates) {
      const Rank after = rank_among(records, others, to);
      const int preference =
          static_cast<int>(get<Preference>(before)) - static_cast<int>(get<Preference>(after));
      const std::tuple gain(preference, int{get<bool>(before)} - int{get<bool>(after)},
                            get<int>(before) - get<int>(after));
      if (after < before && gain >= best_gain &&
          (preference > 0 ||
           may_move_for_zones(machine_at(records, from), machine_at(records, to)))) {
        best = Move{from, to};
        best_gain = gain;
      }
    }
  }
  return best;
}

}  // namespace synod::nodes
