#include "orchestration/agent/runner/disk_ledger.h"

#include <gtest/gtest.h>

namespace synod::agent {
namespace {

struct LowDisk : testing::Test {
  LowDisk() {
    ledger.set_space(free, 10'000);
    for (const auto& [name, size] : sizes) {
      ledger.add_writer(name, name.substr(0, name.find('/')), {name});
    }
    write({});
  }

  // Returns the containers that are stopped.
  std::string write(const DiskLedger::Sizes& amounts) {
    for (const auto& [path, amount] : amounts) {
      sizes[path] += amount;
      free -= amount;
    }
    ledger.set_space(free, 10'000);
    DiskLedger::Sizes due = ledger.take_due();
    for (auto& [path, size] : due) {
      size = sizes[path];
    }
    std::string stopped;
    for (const auto& [container, name_space] : ledger.record(due)) {
      stopped += container + ";";
    }
    return stopped;
  }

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

TEST_F(LowDisk, the_files_of_an_ended_task_count_until_they_are_removed) {
  ledger.keep_writers({"pay/db"});
  EXPECT_EQ(write({{"shop/leak", 6000}}), "");
  EXPECT_TRUE(ledger.is_over("shop"));
  write({{"shop/leak", -6010}});
  EXPECT_FALSE(ledger.is_over("shop"));
}

TEST_F(LowDisk, nobody_is_stopped_for_files_of_the_host) {
  EXPECT_EQ(write({{"host", 9800}, {"pay/db", 100}}), "");
  EXPECT_TRUE(ledger.is_critical());
}

TEST_F(LowDisk, an_existing_volume_of_a_new_task_is_no_growth) {
  sizes["old"] = 50'000;
  ledger.add_writer("new", "shop", {"old"});
  EXPECT_EQ(write({}), "");
  EXPECT_FALSE(ledger.is_over("shop"));
  EXPECT_TRUE(ledger.take_due().empty());
}

TEST_F(LowDisk, free_space_ends_it) {
  write({{"shop/leak", 6000}});
  write({{"host", -7000}});
  write({{"host", 7000}});
  EXPECT_FALSE(ledger.is_over("shop"));
}

}  // namespace
}  // namespace synod::agent
