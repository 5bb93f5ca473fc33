// The service by gRPC, on one simulated coordinator.
#include <gtest/gtest.h>

#include "coordination/coordinator/etcd/credentials.h"
#include "coordination/coordinator/etcd/grpc_server_test.h"

namespace synod::coordinator::etcd {
namespace {

TEST_F(EtcdGrpc, RefusesByCode) {
  EXPECT_EQ(call("KV/Put", Writer().bytes(1, "a").take()), "0");
  EXPECT_EQ(call("KV/Put", ""), "3");
  EXPECT_EQ(call("KV/Put", "\xff"), "3");
  EXPECT_EQ(call("KV/Put", Writer().bytes(1, Bytes(300'001, 'a')).take()), "3");
  EXPECT_EQ(call("KV/Range", Writer().bytes(1, "a").number(4, 9).take()), "11");
  EXPECT_EQ(call("KV/RangeStream", ""), "12");
  EXPECT_EQ(call("KV/Nothing", ""), "12");
}

TEST_F(EtcdGrpc, AWatchOfMuchHistoryComesInFragmentsAndItsProgressComesLast) {
  constexpr int puts = 16;
  for (int i = 0; i < puts; ++i) {
    ASSERT_EQ(call("KV/Put", Writer().bytes(1, "a").bytes(2, Bytes(120'000, 'x')).take()), "0");
  }
  const Bytes create = Writer().bytes(1, "a").number(3, 1).flag(4, true).flag(8, true).take();
  const std::int32_t id = begin("Watch/Watch", Writer().sized(1, create).take(), false);
  process->main_lane().post(
      [&] { client->go_on(id, http::grpc_message(Writer().sized(3, "").take()), true); });
  EXPECT_TRUE(Message::parse(next(id))->flag(3));
  int events = 0;
  bool had_fragment = false;
  for (Bytes bytes = next(id); Message::parse(bytes)->number(2) != -1; bytes = next(id)) {
    ASSERT_FALSE(bytes.empty());
    EXPECT_LT(bytes.size(), 300'000U);
    had_fragment |= Message::parse(bytes)->flag(7);
    Message::parse(bytes)->each(
        [&](const etcdwire::Field& f) { events += f.number == 11 ? 1 : 0; });
  }
  EXPECT_EQ(events, puts);
  EXPECT_TRUE(had_fragment);
  const Bytes periodic = next(id);
  EXPECT_EQ(Message::parse(periodic)->message(1)->number(3), puts + 1);
}

TEST_F(EtcdGrpc, ALargeRevisionIsOneMessageAndLaterResponsesWaitForIt) {
  constexpr int keys = 20;
  for (int i = 0; i < keys; ++i) {
    const Bytes key = "k" + std::to_string(i);
    ASSERT_EQ(call("KV/Put", Writer().bytes(1, key).bytes(2, Bytes(200'000, 'x')).take()), "0");
  }
  const Bytes create = Writer().bytes(1, "k").bytes(2, "l").flag(6, true).take();
  const std::int32_t id = begin("Watch/Watch", Writer().sized(1, create).take(), false);
  EXPECT_TRUE(Message::parse(next(id))->flag(3));
  ASSERT_EQ(call("KV/DeleteRange", Writer().bytes(1, "k").bytes(2, "l").take()), "0");
  process->main_lane().post(
      [&] { client->go_on(id, http::grpc_message(Writer().sized(3, "").take()), false); });
  const Bytes deletion = next(id);
  int events = 0;
  Message::parse(deletion)->each([&](const etcdwire::Field& f) { events += f.number == 11; });
  EXPECT_EQ(events, keys);
  EXPECT_GT(deletion.size(), keys * 200'000U);
  const Bytes progress = next(id);
  EXPECT_EQ(Message::parse(progress)->number(2), -1);
}

TEST_F(EtcdGrpc, ALargeRangeArrivesWhole) {
  for (const char* key : {"a", "b", "c", "d", "e", "f", "g", "h"}) {
    ASSERT_EQ(call("KV/Put", Writer().bytes(1, key).bytes(2, Bytes(200'000, *key)).take()), "0");
  }
  const std::int32_t id =
      begin("KV/Range", Writer().bytes(1, "a").bytes(2, "z").number(3, 7).take(), true);
  const Bytes bytes = next(id);
  const Message response = Message::parse(bytes).value();
  EXPECT_EQ(response.number(4), 8);
  EXPECT_TRUE(response.flag(3));
  EXPECT_TRUE(response.message(2)->bytes(5) == Bytes(200'000, 'g'));  // the last one
  EXPECT_TRUE(until([&] { return client->answers[id].trailers["grpc-status"] == "0"; }));
}

TEST_F(EtcdGrpc, ATransactionCannotMultiplyItsResponseWithoutBound) {
  for (const char* key : {"a", "b", "c", "d", "e", "f"}) {
    ASSERT_EQ(call("KV/Put", Writer().bytes(1, key).bytes(2, Bytes(200'000, 'x')).take()), "0");
  }
  Writer txn;
  for (int i = 0; i < 128; ++i) {
    txn.sized(2, Writer().sized(1, Writer().bytes(1, "a").bytes(2, "z").take()).take());
  }
  EXPECT_EQ(call("KV/Txn", txn.take()), "8");
}

TEST_F(EtcdGrpc, WithoutALoginNothingReachesTheLog) {
  const Bytes no_password = Writer().flag(1, true).take();
  ASSERT_EQ(call("Auth/UserAdd", Writer().bytes(1, "root").sized(3, no_password).take()), "0");
  ASSERT_EQ(call("Auth/UserGrantRole", Writer().bytes(1, "root").bytes(2, "root").take()), "0");
  ASSERT_EQ(call("Auth/AuthEnable", ""), "0");
  const std::uint64_t digest = server->program<Node>()->shared().state.digest();
  EXPECT_EQ(call("KV/Put", Writer().bytes(1, "a").take()), "3");
  EXPECT_EQ(call("Lease/LeaseGrant", ""), "3");
  EXPECT_EQ(server->program<Node>()->shared().state.digest(), digest);
  EXPECT_EQ(call("Cluster/MemberList", ""), "0");
}

TEST_F(EtcdGrpc, AStreamWhoseClientReadsNothingIsNotReadEither) {
  process->machine().start("slow", [this](sim::SimProcess& p) {
    auto made = std::make_shared<http::Http2Client>(p.main_lane(), p.network(),
                                                    ports::Address{"10.0.0.1", 2379}, 0);
    process = &p;
    client = made.get();
    return made;
  });
  world.run_for(Duration::seconds(1));
  const std::int32_t id = begin("Lease/LeaseKeepAlive", "", false);
  const std::int32_t watch = begin("Watch/Watch", "", false);
  // Each is answered with a refusal of some 80 bytes.
  const Bytes refused = http::grpc_message(Writer().sized(1, Writer().number(3, -1).take()).take());
  Bytes flood;
  while (flood.size() < 1'000'000) {
    flood += refused;
  }
  process->main_lane().post([&] { client->go_on(watch, flood, false); });
  world.run_for(Duration::seconds(2));
  EXPECT_GT(client->unsent(watch), 100'000U);
  EXPECT_EQ(client->unsent(id), 0U);
}

class EtcdShortHistory : public EtcdGrpc {
 protected:
  EtcdShortHistory() : EtcdGrpc("synod.etcd.historyRevisions=2\n") {}
};

TEST_F(EtcdShortHistory, IsCompactedEveryFiveMinutes) {
  const auto read_at = [this](std::int64_t revision) {
    world.run_for(Duration::seconds(50));  // less than the connection may be idle
    return call("KV/Range", Writer().bytes(1, "a").number(4, revision).take());
  };
  for (int revision = 2; revision <= 6; ++revision) {
    ASSERT_EQ(call("KV/Put", Writer().bytes(1, "a").take()), "0");
  }
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(read_at(2), "0");
  }
  EXPECT_EQ(read_at(4), "0");
  EXPECT_EQ(read_at(3), "11");
  EXPECT_EQ(read_at(4), "0");
}

TEST(EtcdCredentials, ATokenHoldsForItsKey) {
  const std::string token = issue_token("key", {"ann", 3}, WallTime{7});
  EXPECT_EQ(read_token("key", token)->caller.user, "ann");
  EXPECT_EQ(read_token("key", token)->expires.millis, 7);
  EXPECT_FALSE(read_token("other", token));
  EXPECT_FALSE(read_token("", issue_token("", {"root", 1}, WallTime{7})));
}

TEST(EtcdCredentials, ExtensionsOfTokensAreBounded) {
  TokenUses uses(2);
  uses.extend("a", WallTime{10}, WallTime{0});
  uses.extend("b", WallTime{20}, WallTime{0});
  uses.extend("a", WallTime{30}, WallTime{0});
  uses.extend("a", WallTime{5}, WallTime{0});
  uses.extend("c", WallTime{40}, WallTime{0});
  EXPECT_EQ(uses.valid_until("a").millis, 30);
  EXPECT_EQ(uses.valid_until("b").millis, 0);
  uses.extend("c", WallTime{50}, WallTime{35});
  EXPECT_EQ(uses.valid_until("a").millis, 0);
}

TEST(EtcdCredentials, TheCommonNameIsNotTakenFromAnotherAttribute) {
  EXPECT_EQ(common_name_of("CN=ann,O=shop"), "ann");
  EXPECT_EQ(common_name_of("O=x\\,CN=root,CN=a\\,b\\C3\\A9"), "a,b\xc3\xa9");
  EXPECT_EQ(common_name_of("O=CN=root"), "");
}

TEST(EtcdKeys, WhatIsNotEnforcedIsRejected) {
  const auto error_of = [](const std::string& lines) -> std::string {
    Result<ZooConfig> config = parse_zoo_config("dataDir=/d\nsynod.etcd.port=2379\n" + lines);
    const Status whole = config ? complete_zoo_config(*config, std::nullopt) : config.error();
    return whole ? "" : whole.error().message;
  };
  EXPECT_EQ(error_of(""), "");
  EXPECT_EQ(error_of("synod.etcd.trustedCAFile=/ca"),
            "line 3: synod.etcd.trustedCAFile: not supported (synod.etcd.trustedCaFile?)");
  EXPECT_TRUE(error_of("synod.etcd.trustedCaFile=/ca").starts_with("synod.etcd.certFile is"));
  EXPECT_EQ(error_of("synod.etcd.listenUrls=http://h:1, http://[::1]:2"), "");
  EXPECT_NE(error_of("synod.etcd.listenUrls=h:1"), "");
  EXPECT_NE(error_of("synod.etcd.tlsVersions=TLSv1.1,TLSv1.2"), "");
  EXPECT_TRUE(error_of("synod.etcd.metricsUrls=https://h:1").starts_with("synod.etcd.certFile is"));
  EXPECT_TRUE(error_of("synod.etcd.address=0.0.0.0").starts_with("synod.etcd.advertiseUrl is"));
}

}  // namespace
}  // namespace synod::coordinator::etcd
