#include "network/names/core/table.h"

#include <gtest/gtest.h>

#include "network/names/core/turns.h"
#include "platform/base/prng.h"

namespace synod::names::core {
namespace {

Instance instance(const std::string& id, State state = State::healthy) {
  Instance made;
  made.id = id;
  made.address = "10.0.0.1";
  made.ports = {31000};
  made.state = state;
  return made;
}

App app(const std::string& name, std::uint32_t port = 80) {
  App made;
  made.name = name;
  made.ports = {{"http", port, "tcp"}};
  return made;
}

TEST(Table, NamesAreTheSameEverywhere) {
  EXPECT_EQ(dotted_name("shop/web"), "web.shop");
  EXPECT_EQ(dotted_name("db"), "db");
  EXPECT_EQ(as_label("shop_web.1.5f3a-7"), "5f3a-7");
  EXPECT_EQ(version_of("3.17"), (Version{3, 17}));
  for (const char* wrong : {"", "3", "3.", ".1", "3.1x", "x.1"}) {
    EXPECT_EQ(version_of(wrong), Version()) << wrong;
  }
}

TEST(Table, AnAppIsFoundByAllItsNames) {
  Table table;
  table.begin_epoch(1);
  table.put(app("shop/web"), {{"shop_web.1.a-1", instance("shop_web.1.a-1")}});
  const Row* row = table.find("shop/web");
  ASSERT_NE(row, nullptr);
  EXPECT_EQ(table.find_dotted("web.shop"), row);
  EXPECT_EQ(table.find_place(row->app.place), row);
  EXPECT_EQ(table.find_instance("a-1").first, row);
  table.remove("shop/web");
  EXPECT_EQ(table.find_dotted("web.shop"), nullptr);
  EXPECT_EQ(table.find_instance("a-1").second, nullptr);
  EXPECT_EQ(table.check(), "");
}

TEST(Table, TwoAppsOfOneDottedNameAreBothThereAndTheFirstAnswers) {
  Table table;
  table.begin_epoch(1);
  table.put(app("shop/x/web"), {});
  table.put(app("shop/web.x"), {});
  ASSERT_EQ(dotted_name("shop/x/web"), dotted_name("shop/web.x"));
  EXPECT_EQ(table.find_dotted("web.x.shop")->app.name, "shop/web.x");
  table.remove("shop/web.x");
  EXPECT_EQ(table.find_dotted("web.x.shop")->app.name, "shop/x/web");
}

TEST(Table, WhatDidNotChangeIsNoChange) {
  Table table;
  table.begin_epoch(4);
  table.put(app("web"), {{"a", instance("a")}});
  ASSERT_TRUE(table.take_change());
  table.put(app("web"), {{"a", instance("a")}});
  EXPECT_FALSE(table.take_change());
  EXPECT_EQ(table.version(), (Version{4, 1}));
}

// Any changes by any leaders: who applies each change, and who heard the rows first, ends with the
// same table, and no version ever goes back.
class AnyChanges {
 public:
  explicit AnyChanges(std::uint64_t seed) : random_(seed) {
    leader_.begin_epoch(1);
    run();
  }

 private:
  void run() {
    for (int step = 0; step < 100; ++step) {
      change_some();
      if (random_.chance(1, 3)) {
        tell();
      }
      if (random_.chance(1, 20)) {
        tell();
        late_ = Table();
        for (const auto& [name, row] : leader_.rows()) {
          late_.take(row);
        }
        late_.complete(leader_.version());
      }
      if (random_.chance(1, 25)) {
        // What the old one had not told yet nobody knows: the new one says it again.
        tell();
        leader_ = follower_;
        leader_.begin_epoch(++epoch_);
      }
      ASSERT_EQ(leader_.check(), "");
    }
    tell();
    ASSERT_EQ(follower_.rows(), leader_.rows());
    ASSERT_EQ(follower_.removed_at(), leader_.removed_at());
    if (late_.version() != Version()) {
      ASSERT_EQ(late_.rows(), leader_.rows());
    }
  }

  void change_some() {
    const std::string name = (random_.chance(1, 2) ? "shop/" : "") + letter();
    if (random_.chance(1, 5)) {
      leader_.remove(name);
      return;
    }
    Instances instances;
    for (std::uint64_t i = random_.below(5); i > 0; --i) {
      const std::string id =
          "task." + letter() + (name.size() > 1 ? "-in-shop-" : "-") + name.back();
      instances[id] = instance(id, static_cast<State>(random_.below(4)));
    }
    leader_.put(app(name, static_cast<std::uint32_t>(80 + random_.below(2))), instances);
  }

  void tell() {
    const Version before = leader_.version();
    if (const auto change = leader_.take_change()) {
      ASSERT_GT(change->to, before);
      ASSERT_TRUE(follower_.apply(*change));
      ASSERT_FALSE(follower_.apply(*change)) << "twice";
      if (late_.version() != Version()) {
        ASSERT_TRUE(late_.apply(*change));
      }
      ASSERT_EQ(follower_.check(), "");
    }
  }

  std::string letter() { return std::string(1, static_cast<char>('a' + random_.below(6))); }

  Prng random_;
  Table leader_;
  Table follower_;
  Table late_;
  std::uint64_t epoch_ = 1;
};

TEST(Table, WhoFollowsHasTheSameTable) {
  for (std::uint64_t seed = 1; seed <= 40 && !testing::Test::HasFatalFailure(); ++seed) {
    SCOPED_TRACE(seed);
    AnyChanges any(seed);
  }
}

TEST(Turns, calls_are_spread_by_weight) {
  std::vector<Instance> instances(4);
  std::vector<const Instance*> all;
  for (Instance& one : instances) {
    one.weight = all.empty() ? 1 : 3;
    all.push_back(&one);
  }
  constexpr std::uint64_t calls = 10'000;
  std::vector<int> taken(all.size());
  for (std::uint64_t number = 0; number < calls; ++number) {
    ++taken[by_weight(all, number)];
  }
  EXPECT_NEAR(taken[0], 1'000, 50);
  EXPECT_NEAR(taken[3], 3'000, 150);
  for (Instance& one : instances) {
    one.weight = 1;
  }
  EXPECT_EQ(by_weight(all, 5), 1U) << "in turn where all are alike";
}

}  // namespace
}  // namespace synod::names::core
