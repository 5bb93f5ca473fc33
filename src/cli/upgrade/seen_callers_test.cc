#include "cli/upgrade/seen_callers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace synod::cli {
namespace {

TEST(SeenCallers, OnlyCallsBetweenNamespacesBecomeRules) {
  const auto apps = json::parse(R"([
    {"id": "/shop/db", "cmd": "x", "portDefinitions": [{"port": 5432}]},
    {"id": "/shop/web", "cmd": "x", "portDefinitions": [{"port": 80}]}])");
  const AllowedCallers callers = seen_callers(R"(# TYPE synod_calls_total counter
synod_calls_total{from="/pay/cart",to="/shop/db",kind="connections"} 3
synod_calls_total{from="/job.audit.daily-20270110",to="/shop/db/replicas",kind="connections"} 1
synod_calls_total{from="/shop/db",to="/shop/web",kind="requests"} 3
synod_calls_total{from="outside",to="/shop/web",kind="requests"} 3
synod_calls_total{from="",to="/shop/web",kind="requests"} 3
synod_calls_total{from="/pay/cart",to="/gone/web",kind="requests"} 3
)",
                                              apps.value_or({}));
  EXPECT_EQ(callers, (AllowedCallers{{"/shop", {"/audit:5432", "/pay:5432"}}}));
}

TEST(SeenCallers, TheFileAddsOthersOrNamesItsMistake) {
  AllowedCallers callers;
  ASSERT_TRUE(add_listed_callers("# ours\r\n\r\n/shop\t10.1.0.7, /pay:80 # why\r\n", &callers));
  EXPECT_EQ(callers, (AllowedCallers{{"/shop", {"/pay:80", "10.1.0.7"}}}));
  for (const std::string line : {"/shop", "shop /pay", "/shop/db /pay", "/shop balancer"}) {
    const Status added = add_listed_callers(line, &callers);
    ASSERT_FALSE(added) << line;
    EXPECT_THAT(added.error().message, testing::HasSubstr(line));
  }
}

}  // namespace
}  // namespace synod::cli
