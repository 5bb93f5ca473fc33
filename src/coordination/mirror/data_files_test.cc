// Which of ZooKeeper's files make a whole tree.
#include "coordination/mirror/data_files.h"

#include <gtest/gtest.h>

#include "sim/disk.h"
#include "test/script/kept.h"

namespace synod::mirror {
namespace {

constexpr char version_2[] = "/data/version-2";

class DataFiles : public testing::Test {
 protected:
  void put(const std::string& name) {
    ASSERT_TRUE(disk.make_directories(version_2));
    const Bytes bytes = script::read_kept(std::string(SYNOD_SOURCE_DIR) +
                                          "/../zkdata/testdata/3.8/" + name + ".hex");
    ASSERT_TRUE(ports::write_file_atomically(disk, std::string(version_2) + "/" + name, bytes));
  }
  std::string read(Lacking lacking = Lacking::refused) {
    const auto tree = read_data(
        disk, version_2, version_2, [](const std::string&) {}, lacking);
    return tree ? std::to_string(tree->last_zxid().value()) : tree.error().message;
  }

  sim::ManualDiskClock clock;
  sim::SimDisk disk{clock, 1};
};

TEST_F(DataFiles, logs_from_the_first_write_on_need_no_snapshot) {
  put("log.1");
  put("log.4");
  const std::string two = read();
  EXPECT_EQ(two, "6");
  put("log.b");
  EXPECT_EQ(
      read(),
      "the data written before /data/version-2/log.b is missing, and no snapshot contains it");
  EXPECT_EQ(read(Lacking::passed_over).find("is missing"), std::string::npos);
  put("log.7");
  EXPECT_EQ(read(), read(Lacking::passed_over));
}

TEST_F(DataFiles, logs_that_begin_later_are_refused_unless_that_does_not_matter) {
  put("log.4");
  EXPECT_EQ(read(), "/data/version-2 has no complete ZooKeeper snapshot");
  EXPECT_EQ(read(Lacking::passed_over), "6");
  put("snapshot.5");
  EXPECT_EQ(read(), "6");
}

}  // namespace
}  // namespace synod::mirror
