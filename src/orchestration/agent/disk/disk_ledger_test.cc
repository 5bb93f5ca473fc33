#include "orchestration/agent/disk/disk_ledger.h"

#include <gtest/gtest.h>

namespace synod::agent {
namespace {

struct LowDisk : testing::Test {
  LowDisk() {
    ledger.set_space(free, 10'000, now);
    for (const auto& [name, size] : sizes) {
      ledger.add_writer(name, name.substr(0, name.find('/')), {{name, false, true}});
    }
    write({});
  }

  void change(const DiskLedger::Sizes& amounts) {
    for (const auto& [path, amount] : amounts) {
      sizes[path] += amount;
      free -= amount;
    }
    now = now + Duration::seconds(1);
    ledger.set_space(free, 10'000, now);
  }

  // Returns the containers that are stopped.
  std::string write(const DiskLedger::Sizes& amounts) {
    change(amounts);
    std::string stopped;
    for (const std::string& name_space : ledger.due()) {
      DiskLedger::Sizes due = ledger.begin_measurement(name_space);
      for (auto& [path, size] : due) {
        size = sizes[path];
      }
      for (const auto& [container, owner] : ledger.record(name_space, due)) {
        stopped += container + ";";
      }
    }
    return stopped;
  }

  Instant now;
  DiskLedger ledger;
  std::int64_t free = 9'900;
  DiskLedger::Sizes sizes{{"pay/db", 80'000}, {"shop/leak", 10}, {"shop/web", 10}};
};

TEST_F(LowDisk, the_task_that_runs_away_stops_and_not_the_largest) {
  EXPECT_EQ(write({{"shop/leak", 4000}, {"pay/db", 100}, {"shop/web", 5}}), "");
  EXPECT_EQ(write({{"shop/leak", 1000}, {"pay/db", 100}, {"shop/web", 5}}), "shop/leak;");
  EXPECT_TRUE(ledger.is_over("shop"));
  EXPECT_EQ(write({{"pay/db", 1000}, {"shop/web", 5}}), "");
  EXPECT_EQ(write({{"shop/web", 500}}), "shop/web;");
}

TEST_F(LowDisk, a_namespace_without_writers_is_not_measured_for_what_others_write) {
  ledger.end_writer("pay/db");
  change({{"pay/db", 100}, {"shop/leak", 1000}});
  EXPECT_EQ(ledger.due(), (std::vector<std::string>{"pay", "shop"}));
  write({});
  change({{"shop/leak", 1000}});
  EXPECT_EQ(ledger.due(), std::vector<std::string>{"shop"});
  write({});
  ledger.add_writer("pay/next", "pay", {{"pay/db", false, true}});
  EXPECT_EQ(write({{"pay/db", 5000}}), "pay/db;pay/next;");
}

TEST_F(LowDisk, the_files_of_an_ended_task_count_until_they_are_removed) {
  ledger.keep_writers({"pay/db"});
  EXPECT_EQ(write({{"shop/leak", 6000}}), "");
  EXPECT_TRUE(ledger.is_over("shop"));
  write({{"shop/leak", -6010}});
  EXPECT_FALSE(ledger.is_over("shop"));
}

TEST_F(LowDisk, nobody_is_stopped_for_files_of_the_host) {
  EXPECT_EQ(write({{"host", 9800}, {"pay/db", 100}}), "");
  EXPECT_TRUE(ledger.culprits().empty());
}

TEST_F(LowDisk, one_write_that_takes_the_last_space_is_blamed_however_little_that_was) {
  write({{"host", 9300}});
  EXPECT_EQ(write({{"shop/leak", 590}, {"pay/db", 10}}), "shop/leak;");
  EXPECT_EQ(ledger.culprits(), std::set<std::string>{"shop"});
  write({{"ballast", -2500}});
  const json::Value stored = ledger.to_json();
  ledger = {};
  ledger.restore(stored);
  write({});
  EXPECT_TRUE(ledger.is_over("shop"));
  write({{"shop/leak", -400}});
  EXPECT_FALSE(ledger.is_over("shop"));
}

TEST_F(LowDisk, a_slow_writer_on_an_almost_full_disk_stops_last_but_before_it_is_full) {
  write({{"host", 9300}});
  while (free > 0 && write({{"shop/leak", 10}}).empty()) {
    EXPECT_TRUE(ledger.is_settled());
  }
  EXPECT_GT(free, 0);
  EXPECT_LT(free, 100);
}

TEST_F(LowDisk, an_existing_volume_of_a_new_task_is_no_growth) {
  sizes["old"] = 50'000;
  ledger.add_writer("new", "shop", {{"old"}});
  EXPECT_EQ(write({}), "");
  EXPECT_FALSE(ledger.is_over("shop"));
  EXPECT_TRUE(ledger.due().empty());
}

TEST_F(LowDisk, free_space_ends_it) {
  write({{"shop/leak", 6000}});
  write({{"host", -7000}});
  write({{"host", 7000}});
  EXPECT_FALSE(ledger.is_over("shop"));
}

TEST_F(LowDisk, one_write_from_a_half_empty_disk_is_charged_to_its_writer) {
  write({{"host", -40'100}});
  write({{"pay/db", 3000}});
  EXPECT_EQ(write({{"shop/leak", 47'000}}), "shop/leak;");
  EXPECT_EQ(ledger.culprits(), std::set<std::string>{"shop"});
  EXPECT_FALSE(ledger.is_over("pay"));
}

TEST_F(LowDisk, a_namespace_within_its_share_is_not_blamed_for_another_that_takes_the_rest) {
  write({{"pay/db", 2500}});
  change({{"pay/db", 100}, {"shop/leak", 7300}});
  EXPECT_TRUE(ledger.culprits().empty());
  EXPECT_EQ(write({}), "shop/leak;");
  EXPECT_FALSE(ledger.is_over("pay"));
}

TEST_F(LowDisk, a_fast_writer_stops_before_it_is_measured) {
  change({{"shop/leak", 4000}});
  EXPECT_TRUE(ledger.estimate(4000, {{"shop/leak", 4000}, {"pay/db", 400}}).empty());
  change({{"shop/leak", 2000}});
  EXPECT_EQ(ledger.estimate(2000, {{"shop/leak", 2000}, {"shop/web", 5}, {"pay/db", 200}}),
            (DiskLedger::Stops{{"shop/leak", "shop"}}));
}

TEST_F(LowDisk, a_fast_writer_leaves_most_of_the_last_space) {
  write({{"host", 9100}});
  change({{"shop/leak", 150}});
  EXPECT_TRUE(ledger.estimate(150, {{"shop/leak", 150}, {"pay/db", 1}}).empty());
  change({{"shop/leak", 150}});
  EXPECT_EQ(ledger.estimate(150, {{"shop/leak", 150}, {"pay/db", 1}}),
            (DiskLedger::Stops{{"shop/leak", "shop"}}));
  EXPECT_TRUE(ledger.culprits().empty());
  write({});
  EXPECT_EQ(ledger.culprits(), std::set<std::string>{"shop"});
}

TEST_F(LowDisk, a_measurement_clears_one_that_only_overwrote_in_the_last_space) {
  write({{"host", 9100}});
  change({{"host", 300}});
  EXPECT_FALSE(ledger.estimate(300, {{"pay/db", 300}}).empty());
  EXPECT_TRUE(ledger.culprits().empty());
  write({});
  EXPECT_FALSE(ledger.is_over("pay"));
}

TEST_F(LowDisk, steady_growth_in_the_last_space_is_no_burst) {
  write({{"host", 9000}});
  for (int i = 0; i < 12; ++i) {
    change({{"pay/db", 40}});
    EXPECT_TRUE(ledger.estimate(40, {{"pay/db", 40}}).empty());
    EXPECT_EQ(write({}), "");
  }
}

TEST_F(LowDisk, overwrites_are_not_charged) {
  EXPECT_TRUE(ledger.estimate(0, {{"pay/db", 50'000}}).empty());
  for (int i = 0; i < 6; ++i) {
    change({{"host", 900}});
    EXPECT_TRUE(ledger.estimate(900, {{"pay/db", 5000}}).empty());
    EXPECT_EQ(write({}), "");
  }
  change({{"host", 4500}});
  EXPECT_TRUE(ledger.estimate(4500, {{"pay/db", 2000}}).empty());
}

TEST_F(LowDisk, a_measured_rate_is_assumed_only_for_a_while) {
  write({{"shop/leak", 1000}});
  write({{"shop/leak", 1000}});
  EXPECT_EQ(ledger.extrapolate(Duration::seconds(2)), (DiskLedger::Sizes{{"shop/leak", 2000}}));
  ledger.set_space(free, 10'000, now + Duration::seconds(60));
  EXPECT_TRUE(ledger.extrapolate(Duration::seconds(2)).empty());
}

TEST_F(LowDisk, nobody_is_stopped_for_what_another_namespace_writes_in_its_directory) {
  ledger.add_writer("guest", "shop", {{"pay/db/inbox", false, true}});
  EXPECT_EQ(write({{"pay/db", 6000}}), "");
}

TEST_F(LowDisk, the_next_agent_continues_the_count) {
  write({{"shop/leak", 6000}});
  const json::Value stored = ledger.to_json();
  ledger = {};
  ledger.restore(stored);
  write({});
  EXPECT_TRUE(ledger.is_over("shop"));
  write({{"shop/leak", -6000}});
  EXPECT_FALSE(ledger.is_over("shop"));
}

}  // namespace
}  // namespace synod::agent
