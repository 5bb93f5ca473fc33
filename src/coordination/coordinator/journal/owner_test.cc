#include "coordination/coordinator/journal/owner.h"

#include <gtest/gtest.h>

#include "sim/disk.h"

namespace synod::coordinator {
namespace {

class OwnerTest : public ::testing::Test {
 protected:
  OwnerTest() : disk_(clock_, 1) {
    config_.data_dir = "/data";
    config_.data_log_dir = "/fast";
  }
  void write(const std::string& path) {
    ASSERT_TRUE(disk_.make_directories(path.substr(0, path.rfind('/'))));
    ASSERT_TRUE(ports::write_file_atomically(disk_, path, "x"));
  }
  std::string use() {
    auto text = use_data_where_it_lies(disk_, config_);
    return text ? *text : text.error().message;
  }

  sim::ManualDiskClock clock_;
  sim::SimDisk disk_;
  ZooConfig config_;
};

TEST_F(OwnerTest, IsReadBack) {
  ASSERT_TRUE(disk_.make_directories("/data/snapshots"));
  EXPECT_EQ(read_owner(disk_, "/data/snapshots").value_or(DataOwner{}), std::nullopt);
  for (const char* log : {"/data/log", "/fast disk/a\\b/log"}) {
    const DataOwner owner{NodeId(2), ClusterId(0xabc), log};
    ASSERT_TRUE(write_owner(disk_, "/data/snapshots", owner));
    EXPECT_EQ(read_owner(disk_, "/data/snapshots").value_or(std::nullopt), owner);
  }
  ASSERT_TRUE(ports::write_file_atomically(disk_, "/data/snapshots/owner", "version=2\n"));
  EXPECT_FALSE(read_owner(disk_, "/data/snapshots"));
}

TEST_F(OwnerTest, WhereverDataDirIsMountedTheLogIsBesideTheSnapshots) {
  ASSERT_TRUE(disk_.make_directories("/data/snapshots"));
  ASSERT_TRUE(write_owner(disk_, "/data/snapshots", {NodeId(2), ClusterId(1), "/data/log"}));
  ASSERT_TRUE(disk_.rename("/data", "/moved"));
  const auto owner = read_owner(disk_, "/moved/snapshots");
  ASSERT_TRUE(owner && owner->has_value());
  EXPECT_EQ((*owner)->log_directory, "/moved/log");
}

TEST_F(OwnerTest, ALogThatIsWhereItBelongsIsUsedThere) {
  write("/fast/log/segment-0000000000000001");
  write("/data/log/segment-0000000000000001");
  EXPECT_EQ(use(), "");
  EXPECT_EQ(config_.data_log_dir, "/fast");
}

TEST_F(OwnerTest, ALogInDataDirGoesOnWhenDataLogDirIsNew) {
  write("/data/log/segment-0000000000000001");
  write("/data/snapshots/manifest");
  EXPECT_NE(use().find("mv /data/log /fast/log"), std::string::npos);
  EXPECT_EQ(config_.data_log_dir, "/data");
}

TEST_F(OwnerTest, ALogGoesOnWhereItLayWhenDataLogDirIsTakenAway) {
  write("/fast/log/segment-0000000000000001");
  write("/data/snapshots/manifest");
  ASSERT_TRUE(write_owner(disk_, "/data/snapshots", {NodeId(1), ClusterId(1), "/fast/log"}));
  config_.data_log_dir = "/data";
  EXPECT_NE(use(), "");
  EXPECT_EQ(config_.data_log_dir, "/fast");
}

TEST_F(OwnerTest, ACopyThatWasLeftInDataDirIsNotTheLog) {
  write("/data/log/segment-0000000000000001");
  write("/data/snapshots/manifest");
  ASSERT_TRUE(write_owner(disk_, "/data/snapshots", {NodeId(1), ClusterId(1), "/fast/log"}));
  EXPECT_EQ(use(), "");
  EXPECT_EQ(config_.data_log_dir, "/fast");
}

TEST_F(OwnerTest, ExchangedDirectoriesAreUsedAsTheyAre) {
  write("/data/log/segment-0000000000000001");
  write("/fast/snapshots/manifest");
  EXPECT_NE(use().find("swapped"), std::string::npos);
  EXPECT_EQ(config_.data_dir, "/fast");
  EXPECT_EQ(config_.data_log_dir, "/data");
}

}  // namespace
}  // namespace synod::coordinator
