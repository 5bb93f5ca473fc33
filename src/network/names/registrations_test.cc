#include "network/names/registrations.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "platform/json/value.h"

namespace synod::names {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

core::Row web(std::map<std::string, std::string> labels) {
  core::Row row;
  row.app.name = "shop/web";
  row.app.ports = {{"http", 80, "tcp"}, {"admin", 81, "tcp"}};
  row.app.labels = std::move(labels);
  for (const int number : {1, 2, 3}) {
    core::Instance one;
    one.id = "shop_web." + std::to_string(number) + ".5f3a1c22-" + std::to_string(number);
    one.address = "10.0.0." + std::to_string(number);
    one.ports = {31000, 31001};
    one.state = number == 3 ? core::State::draining : core::State::healthy;
    one.zone = "z1";
    one.since_ms = 1700000000000;
    row.instances[one.id] = one;
  }
  return row;
}

TEST(Registrations, AreWhatCuratorAndSpringRead) {
  const auto all = registrations_of(web({{"discovery.zookeeper", "/services"}}));
  ASSERT_THAT(all, SizeIs(2));  // nobody is led to one that ends
  EXPECT_EQ(all.begin()->first, "/services/web.shop/shop_web.1.5f3a1c22-1");
  EXPECT_EQ(all.begin()->second,
            R"({"name":"web.shop","id":"shop_web.1.5f3a1c22-1","address":"10.0.0.1","port":31000,)"
            R"("sslPort":null,"payload":{"@class":)"
            R"("org.springframework.cloud.zookeeper.discovery.ZookeeperInstance","id":"web.shop",)"
            R"("name":"web.shop","metadata":{"instance_status":"UP","zone":"z1"}},)"
            R"("registrationTimeUTC":1700000000000,"serviceType":"PERMANENT","uriSpec":{"parts":[)"
            R"({"value":"scheme","variable":true},{"value":"://","variable":false},)"
            R"({"value":"address","variable":true},{"value":":","variable":false},)"
            R"({"value":"port","variable":true}]}})");
}

TEST(Registrations, AreWhatServerSetsAndNerveRead) {
  const auto all = registrations_of(web({{"discovery.serverset", "/prod"}}));
  ASSERT_THAT(all, SizeIs(2));
  for (const auto& [path, data] : all) {
    EXPECT_EQ(path.substr(0, 22), "/prod/web.shop/member_");
    EXPECT_EQ(path.size(), 32U);  // ten digits, as of a sequential node
  }
  std::vector<std::int64_t> shards;
  for (const auto& [path, data] : all) {
    const auto json = json::parse(data);
    ASSERT_TRUE(json);
    shards.push_back((*json)["shard"].as_int());
    EXPECT_EQ((*json)["additionalEndpoints"]["admin"]["port"].as_int(), 31001);
  }
  EXPECT_THAT(shards, testing::UnorderedElementsAre(0, 1));
  EXPECT_EQ(registrations_of(web({{"discovery.nerve", "/nerve"}})).begin()->second,
            R"({"host":"10.0.0.1","port":31000,"name":"shop_web.1.5f3a1c22-1"})");
}

TEST(Registrations, NeedAFolder) {
  EXPECT_THAT(registrations_of(web({})), IsEmpty());
  for (const char* wrong : {"", "/", "services", "/a//b", "/a/", "/a/../b", "/."}) {
    EXPECT_FALSE(is_root(wrong)) << wrong;
    EXPECT_THAT(registrations_of(web({{"discovery.zookeeper", wrong}})), IsEmpty()) << wrong;
  }
  EXPECT_THAT(roots_of(web({{"discovery.zookeeper", "/a/b"}}).app), ElementsAre("/a/b"));
}

}  // namespace
}  // namespace synod::names
