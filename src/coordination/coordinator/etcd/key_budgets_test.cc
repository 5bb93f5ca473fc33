#include "coordination/coordinator/etcd/key_budgets.h"

#include <gtest/gtest.h>

#include "coordination/coordinator/etcd/write_queue.h"

namespace synod::coordinator::etcd {
namespace {

class KeyBudget : public testing::Test {
 protected:
  static constexpr std::uint64_t quota = 10'000'000;

  KeyBudget() {
    znode::Tree tree;
    for (const std::string node :
         {"", "/version", "/quotas", "/quotas/keys:", "/quotas/keys:own"}) {
      tree.insert("/m.rights" + node, {.data = R"({"percent":20})", .mzxid = 1},
                  zkwire::open_acl());
    }
    budgets.refresh(tree);
  }

  static keyspace::Command put(const std::string& key, std::size_t size) {
    return {{}, quota, keyspace::Op{keyspace::Put{key, Bytes(size, 'x')}}};
  }
  static keyspace::Command removal(const std::string& key) {
    return {{}, quota, keyspace::Op{keyspace::Remove{{key, {}}}}};
  }
  // As an edge does it.
  bool write(std::string_view task, const keyspace::Command& command) {
    const bool is_stored =
        budgets.admit(task, command, store).has_value() &&
        store.apply(0, 0, keyspace::encode(command), false).failure == keyspace::Failure::none;
    while (const auto relief = relief_for(store, quota)) {
      store.apply(0, 0, keyspace::encode(*relief), false);
    }
    return is_stored;
  }

  keyspace::Store store;
  KeyBudgets budgets{NamespaceQuotas("/m.rights", {.key_bytes = quota})};
};

TEST_F(KeyBudget, a_full_namespace_can_rewrite_and_delete_and_stops_no_other) {
  ASSERT_TRUE(write("/shop", put("/shop/a", 1'999'600)));
  EXPECT_FALSE(write("/shop", put("/shop/b", 1)));
  EXPECT_TRUE(write("/pay", put("/pay/b", 1)));
  EXPECT_TRUE(write("/shop", put("/shop/a", 1'999'600)));
  EXPECT_TRUE(write("/shop", removal("/shop/a")));
  EXPECT_EQ(store.history().live_bytes_of("/shop"), 0U);
  EXPECT_TRUE(write("/shop", put("/shop/b", 1)));
}

TEST_F(KeyBudget, other_clients_are_bound_only_by_a_namespaces_own_quota) {
  EXPECT_TRUE(write("", put("/registry/a", 3'000'000)));
  EXPECT_FALSE(write("", put("/own/a", 3'000'000)));
}

TEST_F(KeyBudget, writes_under_way_count) {
  auto first = budgets.admit("/shop", put("/shop/a", 1'500'000), store);
  EXPECT_FALSE(write("/shop", put("/shop/b", 1'500'000)));
  first.reset();
  EXPECT_TRUE(write("/shop", put("/shop/b", 1'500'000)));
}

TEST_F(KeyBudget, history_is_compacted_before_the_alarm_and_half_of_it_stays) {
  for (int i = 0; i < 400; ++i) {
    ASSERT_TRUE(write("/shop", put("/shop/a", 100'000))) << i;
    ASSERT_GE(store.history().revision() - store.history().compacted(), std::min(i, 48));
  }
}

TEST_F(KeyBudget, the_alarm_ends_once_there_is_room) {
  ASSERT_TRUE(write("", put("a", 9'500'000)));
  EXPECT_FALSE(write("", put("b", 600'000)));
  EXPECT_TRUE(store.no_space());
  EXPECT_TRUE(write("", removal("a")));
  EXPECT_FALSE(store.no_space());
}

TEST_F(KeyBudget, leases_are_limited_by_namespace) {
  const auto grant = [this](const char* task, keyspace::LeaseId id) {
    return write(task, {{}, quota, keyspace::GrantLease{id, 60}});
  };
  for (keyspace::LeaseId id = 1; id <= 4096; ++id) {
    ASSERT_TRUE(grant("/shop", id));
  }
  EXPECT_FALSE(grant("/shop", 5000));
  EXPECT_TRUE(grant("/pay", 5001));
  for (keyspace::LeaseId id = 1; id <= 4096; ++id) {
    ASSERT_TRUE(write("/shop", {{}, quota, keyspace::RevokeLease{id}}));
  }
  EXPECT_TRUE(grant("/shop", 5000));
}

TEST(WriteQueue, a_flood_neither_keeps_out_nor_delays_another_namespace) {
  struct Write {
    Bytes command;
  };
  WriteQueue<Write> queue;
  while (queue.has_room("/flood", 100)) {
    queue.push("/flood", {Bytes(100, 'x')});
  }
  queue.pop();
  for (int i = 0; i < 10; ++i) {
    ASSERT_TRUE(queue.has_room("/pay", 1));
    queue.push("/pay", {std::to_string(i)});
  }
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(queue.pop().command, std::to_string(i));
  }
  queue.drop_while([](const Write&) { return true; });
  EXPECT_TRUE(queue.empty());
  EXPECT_TRUE(queue.has_room("/flood", 128 << 20));
}

}  // namespace
}  // namespace synod::coordinator::etcd
