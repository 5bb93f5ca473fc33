#include "coordination/coordinator/etcd/task_limits.h"

#include <gtest/gtest.h>

namespace synod::coordinator::etcd {
namespace {

using etcdwire::MethodId;
using etcdwire::Writer;

// The lease 7 has a key of /pay.
bool shop_may(MethodId method, Writer request) {
  keyspace::Store store;
  store.apply(1, 1, keyspace::encode({{}, 0, keyspace::GrantLease{7, 60}}), false);
  store.apply(1, 2, keyspace::encode({{}, 0, keyspace::Op{keyspace::Put{"/pay/a", "", 7}}}), false);
  const Bytes bytes = request.take();
  const auto message = etcdwire::Message::parse(bytes);
  return message && task_may_request("/shop/", method, *message, store);
}

TEST(EtcdTaskLimits, ranges_must_lie_within_the_prefix) {
  EXPECT_TRUE(lies_within(keyspace::KeyRange::prefix("/shop/"), "/shop/"));
  EXPECT_TRUE(lies_within({"/shop/a", ""}, "/shop/"));
  EXPECT_FALSE(lies_within(keyspace::KeyRange::prefix("/shop"), "/shop/"));
  EXPECT_FALSE(lies_within({"/shop/a", "/shop1"}, "/shop/"));
  EXPECT_FALSE(lies_within({"/shop/a", Bytes(1, '\0')}, "/shop/"));
}

TEST(EtcdTaskLimits, every_part_of_a_transaction_counts) {
  const auto nested_put = [](const char* key) {
    const Bytes put = Writer().sized(2, Writer().bytes(1, key).take()).take();
    return Writer().sized(3, Writer().sized(4, Writer().sized(2, put).take()).take());
  };
  EXPECT_TRUE(shop_may(MethodId::txn, nested_put("/shop/a")));
  EXPECT_FALSE(shop_may(MethodId::txn, nested_put("/pay/a")));
  EXPECT_FALSE(shop_may(MethodId::txn, Writer().sized(1, Writer().bytes(3, "/pay/a").take())));
}

TEST(EtcdTaskLimits, leases_locks_and_elections_of_others_are_closed) {
  EXPECT_TRUE(shop_may(MethodId::lease_revoke, Writer().number(1, 8)));
  EXPECT_FALSE(shop_may(MethodId::lease_revoke, Writer().number(1, 7)));
  EXPECT_FALSE(shop_may(MethodId::lease_time_to_live, Writer().number(1, 7)));
  EXPECT_FALSE(shop_may(MethodId::put, Writer().bytes(1, "/shop/a").number(3, 7)));
  for (const MethodId method : {MethodId::lock, MethodId::unlock, MethodId::campaign,
                                MethodId::leader, MethodId::observe}) {
    EXPECT_TRUE(shop_may(method, Writer().bytes(1, "/shop/a")));
    EXPECT_FALSE(shop_may(method, Writer().bytes(1, "/pay/a")));
  }
  EXPECT_FALSE(shop_may(MethodId::resign, Writer().sized(1, Writer().bytes(2, "/pay/a").take())));
  EXPECT_FALSE(shop_may(MethodId::alarm, Writer().number(1, 1)));
}

}  // namespace
}  // namespace synod::coordinator::etcd
