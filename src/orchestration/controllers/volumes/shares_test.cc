#include "orchestration/controllers/volumes/shares.h"

#include <gtest/gtest.h>

namespace synod::services::volume_ops {
namespace {

TEST(VolumeShares, a_busy_namespace_leaves_another_its_turn_and_its_result) {
  Operation shop;
  shop.place = "/shop/db";
  Operation pay;
  pay.place = "/pay/db";
  std::map<std::string, Operation> all{{"of pay", pay}};
  for (shop.ended_ms = 1; shop.ended_ms <= 100; ++shop.ended_ms) {
    all["running " + std::to_string(shop.ended_ms)] = shop;
    all["ended " + std::to_string(shop.ended_ms)] = shop;
  }
  const auto is_running = [](const std::string& id) { return id.starts_with("running"); };
  EXPECT_FALSE(make_room_for(shop, all, is_running));
  EXPECT_TRUE(make_room_for(pay, all, is_running));
  EXPECT_EQ(all.size(), 150U);
  EXPECT_TRUE(all.contains("of pay"));
  EXPECT_TRUE(all.contains("ended 100"));
}

}  // namespace
}  // namespace synod::services::volume_ops
