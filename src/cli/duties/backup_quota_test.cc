#include "cli/duties/backup_quota.h"

#include <gtest/gtest.h>

namespace synod::cli {
namespace {

class QuotaOfSharers : public testing::Test {
 protected:
  void save(const std::string& app, const std::string& copy, Repository::Words sizes) {
    sizes.push_back(copy_prefix + copy);
    snapshots_.insert(snapshots_.begin(), {"", "", app, "all", std::move(sizes)});
  }

  std::pair<int, int> used_and_replaced(const std::vector<std::string>& apps) const {
    SnapshotNames next;
    for (const std::string& app : apps) {
      next.emplace(app, "all");
    }
    const QuotaUse use = quota_use(snapshots_, "/pay", next);
    return {static_cast<int>(use.bytes), static_cast<int>(use.replaced_bytes)};
  }

  std::vector<Repository::Snapshot> snapshots_;
};

TEST_F(QuotaOfSharers, a_joint_copy_replaces_the_backups_of_all_its_apps) {
  save("/pay/a", "old", {"size-pay=99"});
  save("/pay/a", "1", {"size-pay=30"});
  save("/pay/b", "2", {"size-pay=40"});
  save("/pay/c", "3", {"size-pay=5"});
  EXPECT_EQ(used_and_replaced({"/pay/a", "/pay/b"}), std::pair(75, 70));
}

TEST_F(QuotaOfSharers, the_snapshot_of_another_team_counts_only_until_it_is_replaced) {
  save("/pay/db", "joint", {"size-ops=0"});
  save("/ops/tool", "joint", {"size-ops=1", "size-pay=60"});
  EXPECT_EQ(used_and_replaced({"/pay/db"}), std::pair(60, 60));
  save("/pay/db", "part", {"size-pay=61"});
  EXPECT_EQ(used_and_replaced({"/ops/tool", "/pay/db"}), std::pair(61, 61));
}

}  // namespace
}  // namespace synod::cli
