#include "coordination/mirror/store.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <variant>

#include "coordination/mirror/conversation.h"
#include "sim/disk.h"

namespace synod::mirror {
namespace {

constexpr char place[] = "/mirror/version-2";
constexpr Zxid first_end(0x100000005);
constexpr Zxid second_end(0x100000006);

class StoreTest : public testing::Test {
 protected:
  std::vector<zkdata::ObserverEffect> first = heard_of(conversations()[0], Zxid());

  // The transaction of the first conversation that created /b.
  zkdata::Transaction& creation() {
    return std::get<zkdata::Transaction>(*std::find_if(
        first.begin(), first.end(),
        [](const auto& each) { return std::holds_alternative<zkdata::Transaction>(each); }));
  }

  sim::ManualDiskClock clock;
  sim::SimDisk disk{clock, 1};
};

TEST_F(StoreTest, keeps_in_step_and_goes_on_after_a_restart) {
  {
    Store store(disk, place);
    EXPECT_EQ(store.open().value(), "");
    EXPECT_EQ(store.held(), Zxid());
    ASSERT_TRUE(store.take(first));
    const Progress now = store.progress();
    EXPECT_EQ(now.zxid, first_end);
    EXPECT_EQ(now.transactions, 2U);
    EXPECT_EQ(now.sessions, 1U);
    EXPECT_TRUE(now.joined);
    EXPECT_TRUE(now.proven);
  }
  Store store(disk, place);
  EXPECT_EQ(store.open().value(), "");
  EXPECT_EQ(store.held(), first_end);
  // What it has already is told once more, as behind a snapshot.
  ASSERT_TRUE(store.take(heard_of(conversations()[1], Zxid(0x100000002))));
  EXPECT_EQ(store.held(), second_end);
  EXPECT_EQ(store.progress().transactions, 1U);
  EXPECT_TRUE(store.progress().proven);
  const auto state = store.took_all();
  ASSERT_TRUE(state) << state.error().message;
  EXPECT_EQ(state->tree().find("/a")->data(), "new");
  EXPECT_EQ(state->tree().find("/b")->data(), "yy");
}

TEST_F(StoreTest, a_transaction_that_is_not_told_is_missed) {
  Store store(disk, place);
  ASSERT_TRUE(store.open());
  first.erase(std::find_if(first.begin(), first.end(), [](const auto& each) {
    return std::holds_alternative<zkdata::Transaction>(each);
  }));
  const Status taken = store.take(first);
  ASSERT_FALSE(taken);
  EXPECT_EQ(taken.error().code, ErrorCode::corrupt);
  EXPECT_EQ(taken.error().message,
            "the transactions between zxid 0x100000003 and 0x100000005 were not received");
}

TEST_F(StoreTest, another_tree_than_zookeepers_is_noticed) {
  Store store(disk, place);
  ASSERT_TRUE(store.open());
  ASSERT_TRUE(store.take(first));
  std::vector<zkdata::ObserverEffect> second = heard_of(conversations()[1], Zxid(0x100000002));
  auto& change = std::get<zkdata::Transaction>(
      *std::find_if(second.begin(), second.end(), [](const auto& each) {
        const auto* transaction = std::get_if<zkdata::Transaction>(&each);
        return transaction != nullptr && transaction->zxid == second_end;
      }));
  change.bytes[change.bytes.find("new")] = 'N';
  const Status taken = store.take(second);
  ASSERT_FALSE(taken);
  EXPECT_EQ(taken.error().code, ErrorCode::corrupt);
  ASSERT_TRUE(store.clear());
  EXPECT_EQ(store.held(), Zxid());
  EXPECT_TRUE(disk.list(place)->empty());
}

TEST_F(StoreTest, what_a_power_cut_leaves_is_gone_on_with_or_begun_anew) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    sim::SimDisk cut(clock, seed);
    {
      Store store(cut, place);
      ASSERT_TRUE(store.open());
      ASSERT_TRUE(store.take(first));
    }
    cut.power_cut();
    Store store(cut, place);
    const auto opened = store.open();
    ASSERT_TRUE(opened) << opened.error().message;
    const Zxid held = store.held();
    ASSERT_TRUE(held == Zxid() || (held >= Zxid(0x100000003) && held <= first_end)) << seed;
    // Whoever leads goes on from there.
    ASSERT_TRUE(store.take(held == Zxid() ? first : heard_of(conversations()[1], held)));
    EXPECT_EQ(store.held(), held == Zxid() ? first_end : second_end);
  }
}

TEST_F(StoreTest, an_ensemble_that_lost_what_we_have_makes_it_worthless) {
  Store store(disk, place);
  ASSERT_TRUE(store.open());
  ASSERT_TRUE(store.take(first));
  EXPECT_EQ(store.take({zkdata::HeldTooMuch{}}).error().code, ErrorCode::corrupt);
}

}  // namespace
}  // namespace synod::mirror
