#include "orchestration/controllers/volumes/core/groups.h"

#include <map>
#include <numeric>

#include "platform/base/check.h"

namespace synod::services::volume_ops {
namespace {

bool is_below(const std::string& path, const std::string& directory) {
  return directory.starts_with('/') && path.starts_with(directory + "/");
}

std::size_t root_of(std::vector<std::size_t>& parents, std::size_t one) {
  while (parents[one] != one) {
    one = parents[one] = parents[parents[one]];
  }
  return one;
}

}  // namespace

bool overlap(const VolumeOnNode& one, const VolumeOnNode& other) {
  return one.node == other.node && (one.name == other.name || is_below(one.name, other.name) ||
                                    is_below(other.name, one.name));
}

std::vector<VolumeGroup> group_volumes(const std::vector<WritingUse>& uses) {
  std::map<VolumeOnNode, std::size_t> numbers;
  for (const WritingUse& use : uses) {
    numbers.try_emplace(use.volume, numbers.size());
  }
  std::vector<std::size_t> parents(numbers.size());
  std::ranges::iota(parents, 0);
  const auto join = [&parents](std::size_t one, std::size_t other) {
    const std::size_t root = root_of(parents, other);
    parents[root_of(parents, one)] = root;
  };
  std::map<std::string, std::size_t> first_volumes;  // by writer
  for (const WritingUse& use : uses) {
    const std::size_t number = numbers.at(use.volume);
    join(number, first_volumes.try_emplace(use.writer, number).first->second);
  }
  for (const auto& [volume, number] : numbers) {
    for (auto inner = numbers.lower_bound({volume.node, volume.name + "/"});
         inner != numbers.end() && overlap(volume, inner->first); ++inner) {
      join(inner->second, number);
    }
  }
  std::vector<VolumeGroup> groups;
  std::map<std::size_t, std::size_t> positions;  // by root
  for (const auto& [volume, number] : numbers) {
    const auto [position, is_new] = positions.try_emplace(root_of(parents, number), groups.size());
    (is_new ? groups.emplace_back() : groups[position->second]).volumes.insert(volume);
  }
  for (const WritingUse& use : uses) {
    VolumeGroup& group = groups[positions.at(root_of(parents, first_volumes.at(use.writer)))];
    SYNOD_CHECK(group.volumes.contains(use.volume));
    group.writers.insert(use.writer);
  }
  return groups;
}

}  // namespace synod::services::volume_ops
