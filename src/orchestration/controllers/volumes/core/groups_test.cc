#include "orchestration/controllers/volumes/core/groups.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <random>

namespace synod::services::volume_ops {
namespace {

// The slow way: add uses until none is linked any more.
VolumeGroup closure_of(const WritingUse& first, const std::vector<WritingUse>& uses) {
  VolumeGroup group{{first.writer}, {first.volume}};
  for (std::size_t round = 0; round < uses.size(); ++round) {
    for (const WritingUse& use : uses) {
      if (group.writers.contains(use.writer) ||
          std::ranges::any_of(group.volumes,
                              [&use](const auto& one) { return overlap(one, use.volume); })) {
        group.writers.insert(use.writer);
        group.volumes.insert(use.volume);
      }
    }
  }
  return group;
}

TEST(VolumeGroups, are_what_shared_writers_and_nested_directories_link) {
  constexpr std::array names = {"a", "a.b", "c", "/d", "/d-e", "/d/f", "/d/g", "/d/f/h", "/de"};
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::mt19937 dice(seed);
    std::vector<WritingUse> uses(dice() % 12);
    for (WritingUse& use : uses) {
      use = {std::to_string(dice() % 9),
             {std::to_string(dice() % 2), names.at(dice() % names.size())}};
    }
    const std::vector<VolumeGroup> groups = group_volumes(uses);
    for (const WritingUse& use : uses) {
      EXPECT_EQ(std::ranges::count(groups, closure_of(use, uses)), 1) << "seed " << seed;
    }
  }
}

}  // namespace
}  // namespace synod::services::volume_ops
