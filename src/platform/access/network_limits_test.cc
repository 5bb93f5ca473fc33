#include "platform/access/network_limits.h"

#include <gtest/gtest.h>

#include "platform/access/records.h"

namespace synod::access {
namespace {

TEST(NetworkLimits, OutlastWhatAnEarlierMasterWritesInEitherOrder) {
  const std::string network =
      R"({"format": 1, "places": [{"place": "/shop", "allow_from": ["/pay"]}]})";
  const std::string limits = R"({"format": 1, "places": [{"place": "/shop", "run_as": "70000"}]})";
  Book book;
  ASSERT_TRUE(take_record(&book, network_limits_node, network));
  ASSERT_TRUE(take_record(&book, limits_node, limits));
  Book other;
  ASSERT_TRUE(take_record(&other, limits_node, limits));
  ASSERT_TRUE(take_record(&other, network_limits_node, network));
  EXPECT_EQ(book.limits, other.limits);
  EXPECT_EQ(book.limits.places["/shop"].allow_from, std::vector<std::string>{"/pay"});
  EXPECT_EQ(book.limits.places["/shop"].run_as, "70000");

  ASSERT_TRUE(take_record(&book, network_limits_node, record_of(LimitsBook())));
  EXPECT_EQ(book.limits.places["/shop"].allow_from, std::nullopt);
}

}  // namespace
}  // namespace synod::access
