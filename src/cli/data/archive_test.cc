// The manifest of a backup, kept: what was written once must be read for ever.
#include "cli/data/archive.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <functional>
#include <utility>

#include "sim/disk.h"
#include "test/script/kept.h"

namespace synod::cli {
namespace {

ArchiveManifest a_manifest() {
  ArchiveManifest manifest;
  manifest.cluster = ClusterId(0xc1);
  manifest.node = NodeId(2);
  manifest.slot = Slot(77);
  manifest.zxid = Zxid(0x100000022);
  manifest.time = WallTime{1'700'000'000'000};
  manifest.digest = 0xd16e57;
  manifest.open = {"segment-0000000000000002", "segment-0000000000000003"};
  return manifest;
}

TEST(Archive, TheManifestIsKept) {
  sim::ManualDiskClock clock;
  sim::SimDisk disk(clock, 1);
  ASSERT_TRUE(disk.make_directories("/backup"));
  ASSERT_TRUE(write_manifest(disk, "/backup", a_manifest()));
  const std::string kept = std::string(SYNOD_SOURCE_DIR) + "/testdata/format1/backup.json.hex";
  script::expect_kept(kept, ports::read_file(disk, "/backup/backup.json", 1 << 20).value());

  ASSERT_TRUE(ports::write_file_atomically(disk, "/backup/backup.json", script::read_kept(kept)));
  const auto read = read_manifest(disk, "/backup");
  ASSERT_TRUE(read && read->has_value());
  EXPECT_EQ((*read)->cluster, ClusterId(0xc1));
  EXPECT_EQ((*read)->node, NodeId(2));
  EXPECT_EQ((*read)->slot, Slot(77));
  EXPECT_EQ((*read)->zxid, Zxid(0x100000022));
  EXPECT_EQ((*read)->time, WallTime{1'700'000'000'000});
  EXPECT_EQ((*read)->digest, 0xd16e57U);
  EXPECT_EQ((*read)->open, a_manifest().open);
  EXPECT_TRUE((*read)->gaps.empty());
}

TEST(Archive, TheManifestOfOneWithGapsIsKept) {
  sim::ManualDiskClock clock;
  sim::SimDisk disk(clock, 1);
  ASSERT_TRUE(disk.make_directories("/backup"));
  ArchiveManifest manifest = a_manifest();
  manifest.gaps = {Slot(12), Slot(40)};
  ASSERT_TRUE(write_manifest(disk, "/backup", manifest));
  const std::string kept = std::string(SYNOD_SOURCE_DIR) + "/testdata/format1/backup_gaps.json.hex";
  script::expect_kept(kept, ports::read_file(disk, "/backup/backup.json", 1 << 20).value());
  EXPECT_EQ((*read_manifest(disk, "/backup"))->gaps, manifest.gaps);
}

// Lets something happen to the disk while somebody else is at it.
class MeddlingClock final : public sim::DiskClock {
 public:
  Instant now() const override { return now_; }
  Instant settled() const override { return now_; }
  std::uint64_t owner() const override { return 1; }
  void spend(Duration span) override {
    now_ = now_ + span;
    if (calls_left > 0 && --calls_left == 0) {
      std::exchange(meddle, nullptr)();
    }
  }

  int calls_left = 0;
  std::function<void()> meddle;

 private:
  Instant now_;
};

struct CopyTest : testing::Test {
  CopyTest() {
    EXPECT_TRUE(disk.make_directories("/s/log/retired"));
    EXPECT_TRUE(disk.make_directories("/s/snapshots"));
  }
  static std::string name(int n) { return fmt::format("segment-{:016x}", n); }
  void put(const std::string& path, char content) {
    ASSERT_TRUE(ports::write_file_atomically(disk, path, Bytes(3 << 20, content)));
  }
  Result<Copied> copy(const std::optional<ArchiveManifest>& before = {}) {
    return copy_into_archive(disk, {"/s/log", "/s/snapshots"}, "/b", before);
  }
  char in_backup(int n) {
    const auto bytes = ports::read_file(disk, "/b/log/" + name(n), 4 << 20);
    return bytes && *bytes == Bytes(3 << 20, bytes->front()) ? bytes->front() : '-';
  }

  MeddlingClock clock;
  sim::SimDisk disk{clock, 1};
};

TEST_F(CopyTest, TakesWhatTheServerKeepsForItAndTellsOfAGap) {
  put("/s/log/" + name(1), 'a');
  put("/s/log/" + name(2), 'b');
  ArchiveManifest before = a_manifest();
  auto copied = copy();
  ASSERT_TRUE(copied && !copied->gap);
  before.open = copied->open;
  put("/s/log/" + name(2), 'B');  // it was not whole then
  put("/s/log/" + name(3), 'c');
  put("/s/log/" + name(4), 'd');
  for (const int n : {1, 2, 3}) {
    ASSERT_TRUE(disk.rename("/s/log/" + name(n), "/s/log/retired/" + name(n)));
  }
  copied = copy(before);
  ASSERT_TRUE(copied);
  EXPECT_FALSE(copied->gap);
  EXPECT_EQ(copied->open, std::vector<std::string>{name(4)});
  EXPECT_EQ((std::string{in_backup(1), in_backup(2), in_backup(3), in_backup(4)}), "aBcd");
  before.open = copied->open;
  ASSERT_TRUE(disk.remove_tree("/s/log"));
  ASSERT_TRUE(disk.make_directories("/s/log"));
  put("/s/log/" + name(5), 'e');
  copied = copy(before);
  ASSERT_TRUE(copied);
  EXPECT_TRUE(copied->gap) << "4 had not been whole";
}

TEST_F(CopyTest, WhatIsRemovedWhileItIsCopiedIsNotTakenForWhole) {
  for (int calls = 1; calls < 60; ++calls) {
    put("/s/log/" + name(1), 'a');
    put("/s/log/" + name(2), 'b');
    put("/s/log/" + name(3), 'c');
    // As the server does it: another name first, then a part at a time.
    clock.calls_left = calls;
    clock.meddle = [this] {
      ASSERT_TRUE(disk.rename("/s/log/" + name(1), "/s/log/removed"));
      ASSERT_TRUE((*disk.open("/s/log/removed", ports::OpenMode::write))->truncate(1 << 20));
    };
    const auto copied = copy();
    clock.calls_left = 0;
    if (copied) {
      EXPECT_EQ((std::string{in_backup(2), in_backup(3)}), "bc");
    } else {
      EXPECT_EQ(copied.error().code, ErrorCode::not_found);
    }
    const bool there = disk.exists("/b/log/" + name(1)).value();
    EXPECT_TRUE(!there || in_backup(1) == 'a') << calls;
    ASSERT_TRUE(disk.remove_tree("/b"));
  }
}

}  // namespace
}  // namespace synod::cli
