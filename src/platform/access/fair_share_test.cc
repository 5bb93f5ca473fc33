#include "platform/access/fair_share.h"

#include <gtest/gtest.h>

namespace synod::access {
namespace {

TEST(FairShare, objects_outside_a_namespace_count_as_one) {
  EXPECT_EQ(share_of("/shop/a/b"), "shop");
  EXPECT_EQ(share_of("shop/a"), "shop");
  EXPECT_EQ(share_of("/web"), "");
  EXPECT_EQ(share_of(""), "");
}

TEST(FairShare, the_reserve_serves_four_more_namespaces_and_is_bounded) {
  std::size_t all = 0;
  std::vector<std::size_t> held(6);
  for (std::size_t& own : held) {
    for (; has_room(all, own, 100); ++all) {
      ++own;
    }
  }
  EXPECT_EQ(held, (std::vector<std::size_t>{100, 5, 5, 5, 5, 0}));
}

TEST(FairShare, the_largest_loses_its_oldest) {
  EXPECT_EQ(surplus({"pay", "shop", "shop", "pay", "shop", "shop"}, 4),
            (std::vector<std::size_t>{1, 2}));
  EXPECT_TRUE(surplus({"pay", "shop"}, 2).empty());
}

TEST(FairShare, among_small_ones_the_oldest_goes) {
  std::vector<std::string> owners(101, "new");
  for (std::size_t i = 0; i < 95; ++i) {
    owners[i] = std::to_string(i);
  }
  EXPECT_EQ(surplus(owners, 100), std::vector<std::size_t>{0});
}

}  // namespace
}  // namespace synod::access
