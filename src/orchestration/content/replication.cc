#include "orchestration/content/replication.h"

#include <algorithm>
#include <tuple>

#include "platform/base/checksum.h"

namespace synod::content {
namespace {

// Rendezvous hashing. A CRC alone is linear, and would favor the same nodes for all keys.
std::uint32_t weight_of(const std::string& key, const std::string& agent) {
  return crc32c(crc32c(0, key), agent) * 0x9e3779b1U;
}

}  // namespace

std::vector<std::string> homes_of(const Reference& object, const Nodes& nodes) {
  std::vector<std::string> homes;
  std::set<std::string> machines;
  std::set<std::string> zones;
  while (homes.size() < copies_wanted) {
    const Nodes::value_type* best = nullptr;
    std::tuple<bool, bool, bool, std::uint32_t> best_rank;
    for (const auto& entry : nodes) {
      const auto& [id, node] = entry;
      const bool holds = node.objects.contains(object);
      const std::tuple rank(!zones.contains(node.zone), !machines.contains(node.machine), holds,
                            weight_of(object.name_space, id));
      if (node.answers && !node.is_drained &&
          (holds || !node.full_for.contains(object.name_space)) &&
          !std::ranges::contains(homes, id) && (best == nullptr || rank > best_rank)) {
        best = &entry;
        best_rank = rank;
      }
    }
    if (best == nullptr) {
      break;
    }
    homes.push_back(best->first);
    machines.insert(best->second.machine);
    zones.insert(best->second.zone);
  }
  return homes;
}

std::vector<Copy> missing_copies(const Needs& needs, const Nodes& nodes) {
  std::vector<Copy> copies;
  for (const auto& [object, waiting] : needs) {
    std::vector<std::string> holders;
    for (const auto& [id, node] : nodes) {
      if (node.answers && node.objects.contains(object)) {
        holders.push_back(id);
      }
    }
    std::set<std::string> targets = waiting;
    for (const std::string& home : homes_of(object, nodes)) {
      targets.insert(home);
    }
    for (const std::string& id : targets) {
      const auto node = nodes.find(id);
      if (!holders.empty() && node != nodes.end() && node->second.answers &&
          !node->second.objects.contains(object) &&
          (waiting.contains(id) ? !node->second.rejected.contains(object)
                                : !node->second.full_for.contains(object.name_space))) {
        copies.push_back({object, holders[weight_of(object.digest, id) % holders.size()], id,
                          waiting.contains(id)});
      }
    }
  }
  std::ranges::stable_partition(copies, &Copy::is_awaited);
  return copies;
}

std::vector<Reference> spare_objects(const Node& node, const std::string& name_space,
                                     const Uses& uses) {
  std::vector<Reference> spare;
  for (const Reference& object : node.objects) {
    // A restore uploads the objects of old versions too, which must not keep others out.
    if (object.name_space == name_space && !uses.present.contains(object) &&
        (!uses.uploaded.contains(object) || uses.ages.contains(object))) {
      spare.push_back(object);
    }
  }
  std::ranges::stable_sort(spare, {}, [&uses](const Reference& object) {
    const auto age = uses.ages.find(object);
    return std::pair(uses.uploaded.contains(object),
                     age == uses.ages.end() ? 0 : SIZE_MAX - age->second);
  });
  return spare;
}

std::set<Reference> expired_objects(const Needs& needs, const Nodes& nodes, Instant now,
                                    std::map<Reference, Instant>* unused_since) {
  std::map<Reference, Instant> unused;
  std::set<Reference> expired;
  for (const auto& [id, node] : nodes) {
    for (const Reference& object : node.objects) {
      if (!needs.contains(object)) {
        const Instant since = unused[object] = unused_since->try_emplace(object, now).first->second;
        if (now - since >= unused_lifetime) {
          expired.insert(object);
        }
      }
    }
  }
  *unused_since = std::move(unused);
  return expired;
}

}  // namespace synod::content
